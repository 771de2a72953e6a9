package dev.trivet.backup.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.core.exception.SdkClientException;

final class S3StorageTest {
  @Test
  void aFailureToConnectIsNamedPlainly() {
    Exception untrusted = new SSLHandshakeException("PKIX", new CertPathBuilderException());

    assertThat(S3Storage.reason(SdkClientException.create("SDK", new UnknownHostException())))
        .isEqualTo("unknown host");
    assertThat(S3Storage.reason(SdkClientException.create("SDK", untrusted)))
        .contains("not signed by a trusted");
  }

  @Test
  void aRangeIsReadWhetherOrNotTheServerSupportsRanges() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String range = String.valueOf(exchange.getRequestHeaders().getFirst("Range"));
          if (exchange.getRequestURI().getPath().endsWith("whole")) {
            exchange.sendResponseHeaders(200, 6);
            exchange.getResponseBody().write("abcdef".getBytes(UTF_8));
          } else if (range.equals("bytes=2-4")) {
            exchange.getResponseHeaders().add("Content-Range", "bytes 2-4/6");
            exchange.sendResponseHeaders(206, 3);
            exchange.getResponseBody().write("cde".getBytes(UTF_8));
          } else {
            exchange.sendResponseHeaders(416, -1);
          }
          exchange.close();
        });
    server.start();
    URI uri = URI.create("http://127.0.0.1:" + server.getAddress().getPort());

    try (Storage storage =
        new S3Storage(new S3Storage.Endpoint(uri, "us-east-1", "id", "secret"), "ranges", "")) {
      for (String name : List.of("whole", "ranged")) {
        assertThat(storage.get(name, 2, 3)).asString(UTF_8).isEqualTo("cde");
        assertThat(storage.get(name, 9, 3)).isEmpty();
      }
    } finally {
      server.stop(0);
    }
  }

  /** Amazon S3 rejects a PUT without a checksum if the bucket has a default retention. */
  @Test
  void aPutHasAChecksumAndADeleteMarkerIsNoticed() throws IOException {
    List<String> checksums = new CopyOnWriteArrayList<>();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          var _ = exchange.getRequestBody().readAllBytes();
          if (exchange.getRequestMethod().equals("PUT")) {
            checksums.add(String.valueOf(exchange.getRequestHeaders().getFirst("Content-MD5")));
          } else {
            exchange.getResponseHeaders().add("x-amz-delete-marker", "true");
          }
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    URI uri = URI.create("http://127.0.0.1:" + server.getAddress().getPort());

    try (Storage storage =
        new S3Storage(new S3Storage.Endpoint(uri, "us-east-1", "id", "secret"), "locked", "")) {
      storage.put("file", "abc".getBytes(UTF_8));
      assertThat(storage.keepsDeletedFiles()).isFalse();
      storage.delete("file");

      assertThat(checksums).containsExactly("kAFQmDzST7DWlj99KOF/cg==");
      assertThat(storage.keepsDeletedFiles()).isTrue();
    } finally {
      server.stop(0);
    }
  }
}
