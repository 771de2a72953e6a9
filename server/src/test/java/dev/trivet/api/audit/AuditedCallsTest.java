package dev.trivet.api.audit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AuditedCallsTest {
  private static final Pattern DECLARATION =
      Pattern.compile("(?m)^\\s*(package|service|rpc) ([\\w.]+)");

  @Test
  void everyMethodOfTheClientPortIsClassified() throws IOException {
    List<String> methods = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("../proto/src/main/proto"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        methods.addAll(methodsOf(Files.readString(file)));
      }
    }

    assertThat(methods).contains("etcdserverpb.KV/Put", "trivet.v1.Volumes/DeleteVolume");
    assertThat(methods)
        .filteredOn(method -> !isOfThePeerPort(method) && !isOfTheCsiDriver(method))
        .filteredOn(method -> !AuditedCalls.isClassified(method))
        .as("methods to add to AuditedCalls")
        .isEmpty();
  }

  private static boolean isOfThePeerPort(String method) {
    return Stream.of(
            "trivet.peer.",
            "trivet.sessions.v1.LeaderLocks/",
            "trivet.scrub.v1.NodeScrub/",
            "trivet.recovery.v1.Generations/",
            "trivet.journal.v1.JournalHolders/")
        .anyMatch(method::startsWith);
  }

  /** The CSI driver serves these on its own Unix sockets; no node does. */
  private static boolean isOfTheCsiDriver(String method) {
    return method.startsWith("csi.v1.") || method.startsWith("pluginregistration.");
  }

  private static List<String> methodsOf(String proto) {
    List<String> methods = new ArrayList<>();
    String protoPackage = "";
    String service = "";
    for (MatchResult match : DECLARATION.matcher(proto).results().toList()) {
      switch (match.group(1)) {
        case "package" -> protoPackage = match.group(2);
        case "service" -> service = match.group(2);
        default -> methods.add(protoPackage + "." + service + "/" + match.group(2));
      }
    }
    return methods;
  }
}
