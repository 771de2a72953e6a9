package dev.trivet.backup.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import dev.trivet.backup.format.Retries;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class S3StorageTest {
  private static final Retries.Limits QUICK =
      new Retries.Limits(Duration.ofMillis(500), Duration.ofSeconds(30), Duration.ofMillis(1));
  private static final String PAGE =
      "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>data/a</Key><Size>3</Size></Contents></ListBucketResult>";

  /** Each handles one request. The last one handles all others. */
  private final Deque<HttpHandler> script = new ConcurrentLinkedDeque<>();

  private final List<Headers> requests = new CopyOnWriteArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;

  S3StorageTest() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          requests.add(exchange.getRequestHeaders());
          (script.size() > 1 ? script.removeFirst() : script.getFirst()).handle(exchange);
        });
    server.setExecutor(threads);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
    threads.shutdown();
  }

  @Test
  void aFailureToConnectIsNamedPlainly() {
    assertThat(S3Transport.reason(new UnknownHostException())).isEqualTo("unknown host");
    assertThat(
            S3Transport.reason(new SSLHandshakeException("PKIX", new CertPathBuilderException())))
        .contains("not signed by a trusted");
  }

  @Test
  void aRangeIsReadWhetherOrNotTheServerSupportsRanges() {
    script.add(reply(206, "cde", "ETag", "e", "Content-Range", "bytes 2-4/6"));
    script.add(reply(416, ""));
    script.add(reply(200, "abcdef", "ETag", "e"));

    try (Storage storage = open(QUICK)) {
      for (int server = 0; server < 2; server++) {
        assertThat(storage.get("file", 2, 3)).asString(UTF_8).isEqualTo("cde");
        assertThat(storage.get("file", 9, 3)).isEmpty();
      }
    }
  }

  /** Amazon S3 rejects a PUT without a checksum if the bucket has a default retention. */
  @Test
  void aPutHasAChecksumAndTheSessionTokenAndADeleteMarkerIsNoticed() {
    script.add(reply(200, "", "ETag", "e"));
    script.add(reply(204, "", "x-amz-delete-marker", "true"));

    try (Storage storage = open(QUICK)) {
      storage.put("file", "abc".getBytes(UTF_8));
      assertThat(storage.keepsDeletedFiles()).isFalse();
      storage.delete("file");

      assertThat(requests.getFirst().getFirst("Content-MD5")).isEqualTo("kAFQmDzST7DWlj99KOF/cg==");
      assertThat(requests.getFirst().getFirst("x-amz-security-token")).isEqualTo("token");
      assertThat(storage.keepsDeletedFiles()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "<html><body>Back soon</body></html>",
        "<Error><Code>InternalError</Code></Error>",
        "<ListBucketResult/>",
        "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"
      })
  void aResponseThatIsNoListingIsNoEmptyListing(String body) {
    script.add(reply(200, body));
    script.add(reply(200, PAGE));
    List<String> names = new ArrayList<>();

    try (Storage storage = open(QUICK)) {
      storage.list("data", file -> names.add(file.name()));
    }

    assertThat(names).containsExactly("data/a");
  }

  @Test
  void anUploadThatTheServerStopsReadingIsSentAgain() {
    script.add(_ -> {});
    script.add(reply(200, "", "ETag", "e"));

    try (Storage storage = open(QUICK)) {
      storage.put("file", new byte[Storage.MAX_FILE_BYTES]);
    }

    assertThat(requests).hasSizeGreaterThan(1);
  }

  @Test
  void aServerThatThrottlesIsWaitedForAndItsReasonEndsTheRequest() {
    HttpHandler slowDown =
        reply(503, "<Error><Code>SlowDown</Code><Message>Too fast</Message></Error>");
    script.addAll(Collections.nCopies(9, slowDown));
    script.add(reply(200, "abc", "ETag", "e"));
    script.add(slowDown);

    try (Storage patient = open(QUICK);
        Storage brief =
            open(
                new Retries.Limits(
                    Duration.ofMinutes(1), Duration.ofMillis(200), QUICK.firstPause()))) {
      assertThat(patient.get("file")).hasSize(3);
      assertThatThrownBy(() -> brief.get("file")).hasMessageEndingWith("503 SlowDown Too fast");
    }
  }

  @Test
  void slashesInARowAreSentAsTheyWereSigned() {
    List<String> paths = new CopyOnWriteArrayList<>();
    script.add(exchange -> {
      paths.add(exchange.getRequestURI().getRawPath());
      reply(200, "abc", "ETag", "e").handle(exchange);
    });

    try (Storage storage = open(QUICK)) {
      assertThat(storage.get("a//b///c")).hasSize(3);
    }

    assertThat(paths).containsExactly("/bucket/a//b///c");
  }

  private Storage open(Retries.Limits limits) {
    URI uri = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    return new S3Storage(
        new S3Transport.Endpoint(uri, "us-east-1", "id", "secret", "token"),
        "bucket",
        "",
        new Retries(limits, _ -> {}));
  }

  /** The headers are names and values in turn. */
  private static HttpHandler reply(int status, String body, String... headers) {
    return exchange -> {
      try (exchange) {
        var _ = exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
        for (int at = 0; at < headers.length; at += 2) {
          exchange.getResponseHeaders().add(headers[at], headers[at + 1]);
        }
        exchange.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
        exchange.getResponseBody().write(body.getBytes(UTF_8));
      }
    };
  }
}
