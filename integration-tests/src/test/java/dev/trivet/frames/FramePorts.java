package dev.trivet.frames;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.api.port.ClientPort;
import dev.trivet.api.port.PortServices;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.local.TestClients;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client port for each test, in plain text or with mutual TLS, and clients for it. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
abstract class FramePorts {
  static final int ECHO = 40;
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static TestCertificates certificates;

  final boolean isTls;
  final AtomicInteger handled = new AtomicInteger();
  ClientPort port;
  String endpoint;
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  @SuppressWarnings("NullAway.Init") // Each test starts a port first.
  FramePorts(boolean isTls) {
    this.isTls = isTls;
  }

  @BeforeAll
  static void signCertificates(@TempDir Path directory) throws Exception {
    certificates = new TestCertificates(directory, "ca").sign("node").sign("root").sign("unknown");
  }

  /** Starts a port on a loopback address. The certificate names only 127.0.0.1. */
  void start(String host, PortServices served) throws IOException {
    TlsFiles files =
        new TlsFiles(
            certificates.certificate("node"), certificates.key("node"), certificates.authority());
    port =
        new ClientPort(
            new InetSocketAddress(host, 0),
            isTls ? Certificates.read(files, InstantSource.system()) : null,
            served);
    port.start();
    opened.push(port);
    endpoint = host + ":" + port.port();
  }

  @AfterEach
  void closeAll() throws Exception {

    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  TrivetClient.Builder builder(String name) {
    TrivetClient.Builder builder = TestClients.builder(List.of(endpoint));
    return isTls
        ? builder
            .trust(certificates.authority())
            .certificate(certificates.certificate(name), certificates.key(name))
        : builder;
  }

  FrameClient frames(TrivetClient.Builder builder) {
    TrivetClient client = builder.connect();
    opened.push(client);
    return Objects.requireNonNull(FrameClient.of(client.channel()));
  }

  static ByteBuffer bytes(int count) {
    byte[] bytes = new byte[count];
    new SplittableRandom(count).nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  static void assertFails(ErrorCode code, Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(
            TrivetException.class, e -> assertThat(e.code()).as("%s", e).isEqualTo(code));
  }
}
