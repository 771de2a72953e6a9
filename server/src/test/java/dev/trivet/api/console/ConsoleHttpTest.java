package dev.trivet.api.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.net.HostAndPort;
import dev.trivet.Ports;
import dev.trivet.node.Node;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.peer.ClusterSecret;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the console's routes accept and send, on a node without authentication. */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ConsoleHttpTest {
  private static final String OVERVIEW = "POST /ui/api/Console/GetOverview";
  private static final String OWN_HOST = "Host: 127.0.0.1";
  private static final String FROM_CONSOLE = "X-Trivet-Console: 1";

  private final String address;
  private final Node node;

  ConsoleHttpTest(@TempDir Path directory) throws Exception {
    List<String> ports = Ports.free(3).stream().map(port -> "127.0.0.1:" + port).toList();
    InitialMember.Addresses addresses =
        new InitialMember.Addresses(ports.get(0), ports.get(1), ports.get(2));
    address = addresses.client();
    List<InitialMember> members = List.of(new InitialMember("n1", addresses));
    node =
        Node.start(
            new NodeOptions("n1", directory, addresses, "", ClusterSecret.NONE, members),
            Throwable::printStackTrace);
  }

  @BeforeAll
  void awaitLeader() {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> send("GET /readyz", OWN_HOST).startsWith("HTTP/1.1 200"));
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void thePageHasAStrictPolicyAndIsRevalidatedByItsTag() throws IOException {
    String page = send("GET /ui/", OWN_HOST);
    String tag = page.lines().filter(line -> line.startsWith("etag: ")).findFirst().orElseThrow();

    assertThat(page)
        .contains("default-src 'none'", "frame-ancestors 'none'", "trusted-types 'none'", "nosniff")
        .doesNotContain("unsafe-");
    assertThat(send("GET /ui/", OWN_HOST, tag.replace("etag", "If-None-Match")))
        .startsWith("HTTP/1.1 304");
    assertThat(send("GET /ui", OWN_HOST)).startsWith("HTTP/1.1 308").contains("location: /ui/");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "../ui/main.js",
        "%2e%2e/WebConsole.class",
        "lib/../main.js",
        "/main.js",
        "lib",
        "api/Auth/Authenticate",
        "api/Admin/RemoveMember"
      })
  void nothingButTheConsolesFilesAndMethodsIsServed(String path) throws IOException {
    assertThat(send("GET /ui/" + path, OWN_HOST)).startsWith("HTTP/1.1 404");
  }

  @Test
  void aRequestFromAnotherPageIsRejected() throws IOException {
    assertThat(send(OVERVIEW, OWN_HOST, FROM_CONSOLE)).startsWith("HTTP/1.1 200");

    assertThat(send(OVERVIEW, OWN_HOST)).startsWith("HTTP/1.1 403");
    assertThat(send("POST /ui/login", OWN_HOST)).startsWith("HTTP/1.1 403");
    assertThat(send(OVERVIEW, OWN_HOST, FROM_CONSOLE, "Sec-Fetch-Site: same-site"))
        .startsWith("HTTP/1.1 403");
    assertThat(send("GET /ui/download/object", OWN_HOST, "Sec-Fetch-Site: cross-site"))
        .startsWith("HTTP/1.1 403");
    assertThat(send("GET /ui/api/Volumes/ListVolumes", OWN_HOST, FROM_CONSOLE))
        .startsWith("HTTP/1.1 400");
  }

  @Test
  void byDefaultAPageOfAnotherOriginCanUseNeitherTheGatewayNorTheConsole() throws IOException {
    String origin = "Origin: http://other.test";

    assertThat(send("OPTIONS /v3/kv/put", OWN_HOST, origin)).doesNotContain("access-control");
    assertThat(send("POST /v3/kv/put", OWN_HOST, origin)).startsWith("HTTP/1.1 403");
    assertThat(send("OPTIONS /ui/api/KV/Txn", OWN_HOST, origin)).doesNotContain("access-control");
    assertThat(send("GET /%75i/download/object", OWN_HOST, origin))
        .doesNotContain("access-control");
    assertThat(
            send(
                "GET /ui/api/Watch/Watch",
                OWN_HOST,
                origin,
                "Connection: Upgrade",
                "Upgrade: websocket",
                "Sec-WebSocket-Version: 13",
                "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA=="))
        .startsWith("HTTP/1.1 400");
  }

  @Test
  void withoutAuthenticationAHostNameThatCouldBeReboundIsRejected() throws IOException {
    assertThat(send(OVERVIEW, "Host: other.test:2379", FROM_CONSOLE))
        .startsWith("HTTP/1.1 403")
        .contains("'other.test'");
    assertThat(send("GET /ui/download/object", "Host: 127.0.0.1.other.test"))
        .startsWith("HTTP/1.1 403");

    assertThat(send(OVERVIEW, "Host: localhost:8080", FROM_CONSOLE)).startsWith("HTTP/1.1 200");
    assertThat(send(OVERVIEW, "Host: [::1]:2379", FROM_CONSOLE)).startsWith("HTTP/1.1 200");
  }

  @Test
  void anUploadLargerThanAnyRequestComesBackOnlyAsAnAttachment() throws Exception {
    byte[] content = new byte[9 << 20];
    new Random(1).nextBytes(content);
    String object = "?bucket=console-http&key=dir/a%22%0D%0Ax:%20y.html";

    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      http.send(
          post("api/Blobs/CreateBucket", "{\"bucket\":\"console-http\"}".getBytes(ISO_8859_1)),
          BodyHandlers.discarding());
      String stored = http.send(post("upload" + object, content), BodyHandlers.ofString()).body();
      HttpResponse<byte[]> download =
          http.send(request("download/object" + object).build(), BodyHandlers.ofByteArray());

      assertThat(stored).contains("\"contentType\":\"text/html\"");
      assertThat(download.body()).isEqualTo(content);
      assertThat(download.headers().firstValue("content-type"))
          .hasValue("application/octet-stream");
      assertThat(download.headers().firstValue("content-disposition"))
          .hasValue("attachment; filename*=UTF-8''a%22%0D%0Ax%3A%20y.html");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"object?bucket=%zz", "file?volume=v&inode=x"})
  void aMalformedQueryIsRejected(String download) throws IOException {
    assertThat(send("GET /ui/download/" + download, OWN_HOST))
        .startsWith("HTTP/1.1 400")
        .contains("INVALID_ARGUMENT");
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://" + address + "/ui/" + path));
  }

  private HttpRequest post(String path, byte[] body) {
    return request(path)
        .header("X-Trivet-Console", "1")
        .header("Content-Type", "text/html")
        .POST(BodyPublishers.ofByteArray(body))
        .build();
  }

  /** Returns the complete response. The JDK's client does not let a test set these headers. */
  private String send(String methodAndPath, String... headers) throws IOException {
    int port = HostAndPort.fromString(address).getPort();
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      String request =
          "%s HTTP/1.1\r\n%s\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
              .formatted(methodAndPath, String.join("\r\n", headers));
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }
}
