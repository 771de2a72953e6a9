package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.foreign.TestCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node on a small server has either native cryptography or the optimizing compiler. */
@Tag("system")
@Timeout(180)
final class NativeCryptoIT {
  private static final String QUICK_FLAGS =
      "@" + Path.of("../deploy/jvm/quick.args").toAbsolutePath();
  private static final String WARNING = "failed to load the native cryptography library";

  @TempDir private Path directory;

  /** What a node showed after it had served a request with TLS. */
  private record Observed(String commandLine, String log, String classes) {}

  @Test
  void aNodeEncryptsWithTheNativeLibrary() throws Exception {
    Observed node = serve();

    assertThat(node.classes().lines().filter(line -> line.contains("AeadCipher")))
        .anyMatch(line -> line.contains("org.conscrypt.OpenSSLAeadCipherAES$GCM"));
    assertThat(node.commandLine()).contains(QUICK_FLAGS);
    assertThat(node.log()).doesNotContain(WARNING);
  }

  @Test
  void withoutTheLibraryANodeSaysSoAndUsesTheOptimizingCompiler() throws Exception {
    Observed node = serve("-Dorg.conscrypt.native.workdir=/proc");

    assertThat(node.commandLine()).doesNotContain(QUICK_FLAGS, "TieredStopAtLevel");
    assertThat(node.log()).containsOnlyOnce(WARNING);
  }

  private Observed serve(String... moreFlags) throws Exception {
    TestCertificates pem = new TestCertificates(directory, "ca").sign("node");
    List<String> tls = List.of("--cert=" + pem.certificate("node"), "--key=" + pem.key("node"));
    Path classes = directory.resolve("classes.log");
    // Without the AOT cache, the JVM loads only the classes that it uses.
    Stream<String> flags =
        Stream.of(
            QUICK_FLAGS, "-XX:AOTMode=off", "-Xlog:class+load:file=" + classes + "::filecount=0");

    try (LocalCluster cluster =
        LocalCluster.at(directory, 1, Stream.concat(flags, Stream.of(moreFlags)).toList())) {
      NodeProcess node = cluster.nodes().getFirst();
      cluster.start(node, List.of(), tls);
      try (TrivetClient client =
          TrivetClient.builder(cluster.endpoints())
              .deadline(Duration.ofSeconds(10))
              .trust(pem.authority())
              .connect()) {
        ByteString text = ByteString.copyFromUtf8("text");
        await()
            .ignoreException(TrivetException.class)
            .until(() -> client.keys().put(text, text) != null);
      }
      return new Observed(
          Files.readString(Path.of("/proc", Long.toString(node.pid()), "cmdline")),
          Files.readString(node.logFile()),
          Files.readString(classes));
    }
  }
}
