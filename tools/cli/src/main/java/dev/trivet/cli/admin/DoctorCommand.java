package dev.trivet.cli.admin;

import com.google.protobuf.Struct;
import com.google.protobuf.util.Values;
import dev.trivet.cli.doctor.Check;
import dev.trivet.cli.doctor.MachineChecks;
import dev.trivet.cli.doctor.NodeChecks;
import dev.trivet.cli.doctor.SupportBundle;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.ContainerFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "doctor",
    description = "Check this machine, and the nodes as seen from it.",
    footer = {
      "Exits with 7 if a check fails. Warnings do not count as failures.",
      "Example: trivet doctor --data-dir /var/lib/trivet"
    })
public final class DoctorCommand extends ClientAction {

  @Option(
      names = {"--folder", "--data-dir"},
      paramLabel = "DIR",
      defaultValue = ".",
      description =
          "Directory whose disk is measured, normally a node's data directory (default:"
              + " ${DEFAULT-VALUE}).")
  private Path directory = Path.of(".");

  @Option(
      names = "--bundle",
      paramLabel = "FILE",
      arity = "0..1",
      description =
          "Also write the checks and the cluster's status, metrics and settings to a new zip file, without"
              + " secrets (default name: trivet-bundle-TIME.zip).")
  private @Nullable String bundle;

  @Override
  protected void run() throws IOException, InterruptedException {
    Path bundleFile = bundle == null ? null : newBundleFile(bundle);
    List<Check> checks = new ArrayList<>();
    checks.add(MachineChecks.java());
    checks.add(MachineChecks.fuse());
    checks.add(MachineChecks.disk(directory.toAbsolutePath().normalize()));
    checks.addAll(NodeChecks.of(connection.endpoints(), connection::connect));
    checks.forEach(this::print);
    if (bundleFile != null) {
      writeBundle(bundleFile, checks);
    }
    long failed = checks.stream().filter(check -> check.grade() == Check.Grade.FAIL).count();
    if (failed > 0) {
      throw ErrorCode.CHECK_FAILED.exception(failed + " of " + checks.size() + " checks failed");
    }
  }

  private static Path newBundleFile(String name) {
    String time = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString().replaceAll("[-:]", "");
    Path given = Path.of(name);
    Path file = Files.isDirectory(given) ? given.resolve("trivet-bundle-" + time + ".zip") : given;
    ContainerFiles.requirePersistent(file);
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(file + " exists; name a new file for the bundle");
    }
    return file;
  }

  private void writeBundle(Path file, List<Check> checks) throws IOException, InterruptedException {
    SupportBundle content = new SupportBundle(checks);
    if (!content.addCluster(client())) {
      content.scrape(connection.endpoints(), connection.tlsContext());
    }
    content.write(file);
    content.errors().forEach(error -> output.hint("warning: the bundle lacks " + error));
    output.hint("wrote " + file);
  }

  private void print(Check check) {
    String grade = check.grade().name().toLowerCase(Locale.ROOT);
    if (output.isJson()) {
      output.message(
          Struct.newBuilder()
              .putFields("grade", Values.of(grade))
              .putFields("subject", Values.of(check.subject()))
              .putFields("found", Values.of(check.found()))
              .putFields("next", Values.of(check.next()))
              .build());
      return;
    }
    if (output.isValue()) {
      output.line(grade);
      return;
    }
    output.line("%-4s  %s: %s".formatted(grade, check.subject(), check.found()));
    if (!check.next().isEmpty()) {
      output.line("      next: " + check.next());
    }
  }
}
