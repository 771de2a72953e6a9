package dev.trivet.docker.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.SwarmApi;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client against a socket that plays back responses. */
final class DaemonTest {
  private static final String OK = "HTTP/1.1 200 OK\r\n";

  @TempDir private Path directory;
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final ByteArrayOutputStream received = new ByteArrayOutputStream();

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  @Test
  void responsesInEveryFramingShareOneConnection() throws IOException {
    Daemon daemon =
        playing(
            OK
                + "Transfer-Encoding: chunked\r\n\r\n4\r\n{\"a\"\r\nb\r\n:\"01234567\"\r\n1\r\n}\r\n0\r\n\r\n",
            "HTTP/1.1 204 No Content\r\n\r\n",
            OK + "content-length: 7\r\n\r\n{\"a\":2}",
            OK + "\r\n\1\0\0\0\0\0\0\2ab\2\0\0\0\0\0\0\1c");

    assertThat(daemon.get("/one").text("a")).isEqualTo("01234567");
    daemon.delete("/two");
    assertThat(daemon.get("/three").number("a")).isEqualTo(2);
    assertThat(daemon.require("POST", "/four", null).output()).isEqualTo("abc");
  }

  @Test
  void aTruncatedResponseIsAnError() throws IOException {
    Daemon daemon = playing(OK + "Content-Length: 9\r\n\r\n[]");

    assertThatThrownBy(() -> daemon.get("/services")).hasMessageContaining("Premature end");
  }

  @Test
  void anErrorQuotesDockerButNotTheRequest() throws IOException {
    Daemon daemon =
        playing("HTTP/1.1 409 Conflict\r\nContent-Length: 19\r\n\r\n{\"message\":\"taken\"}");

    assertThatThrownBy(() -> new SwarmApi(daemon).createSecret("name", "content"))
        .hasMessage("Docker at " + daemon.address() + " failed POST /secrets/create: taken");
  }

  @Test
  void anImageThatFailsToLoadIsAnErrorDespiteStatus200() throws IOException {
    Daemon source = playing(OK + "Content-Length: 3\r\n\r\ntar");
    Daemon target = playing(OK + "\r\n{\"errorDetail\":{\"message\":\"no space left\"}}\r\n");

    assertThatThrownBy(() -> source.transferImage("trivet:1", target))
        .hasMessageEndingWith("no space left");
  }

  @Test
  void aLogThatTheBrokerFailsToFetchIsAnErrorDespiteStatus200() throws IOException {
    Daemon daemon = playing(OK + "\r\n\1\0\0\0\0\0\0\2ab\3\0\0\0\0\0\0\5gone\n");

    assertThatThrownBy(() -> new SwarmApi(daemon).log(PartialResponses.task(Json.object()), 1))
        .hasMessage("gone");
  }

  @Test
  void aDaemonThatAcceptsNoMoreConnectionsIsAnError() throws IOException {
    Path socket = directory.resolve("full");
    UnixDomainSocketAddress address = UnixDomainSocketAddress.of(socket);
    resources.add(ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address, 1));
    // Linux queues one connection more than the backlog.
    resources.add(SocketChannel.open(address));
    resources.add(SocketChannel.open(address));
    Daemon daemon = new Daemon(new DaemonAddress.Unix(socket), Duration.ofSeconds(1));

    assertThatThrownBy(() -> daemon.get("/info")).hasMessageEndingWith("no response within 1 s");
  }

  @Test
  void anUpdateThatLosesARaceStartsAgainAndKeepsUnknownFields() throws IOException {
    Daemon daemon =
        playing(
            json(200, "{\"Version\":{\"Index\":1},\"Spec\":{}}"),
            json(500, "{\"message\":\"update out of sequence\"}"),
            json(200, "{\"Version\":{\"Index\":2},\"Spec\":{\"Other\":9007199254740993}}"),
            json(200, "{}"));

    new SwarmApi(daemon).updateNode("id", spec -> spec.put("Role", "worker"));

    await()
        .untilAsserted(() ->
            assertThat(received.toString(UTF_8))
                .contains("POST /nodes/id/update?version=2 ")
                .endsWith("{\"Other\":9007199254740993,\"Role\":\"worker\"}"));
  }

  @Test
  void anSshAddressCannotSmuggleOptionsOrCommands() {
    assertThat(DaemonAddress.parse(" ssh://me@host:2222/run/d.sock\n"))
        .isEqualTo(new DaemonAddress.Ssh("me@host", "2222", "/run/d.sock"));
    for (String text :
        List.of("ssh://-oProxyCommand=x", "ssh://host/a;b", "ssh://a b", "tcp://host:2375", "")) {
      assertThatThrownBy(() -> DaemonAddress.parse(text))
          .as(text)
          .hasMessageContaining("not a supported Docker address");
    }
  }

  private static String json(int status, String body) {
    return "HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s".formatted(status, body.length(), body);
  }

  /** A daemon that accepts one connection, sends the responses and ends its output. */
  private Daemon playing(String... responses) throws IOException {
    Path socket = directory.resolve("socket" + resources.size());
    ServerSocketChannel server =
        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
            .bind(UnixDomainSocketAddress.of(socket));
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try (server;
              SocketChannel connection = server.accept()) {
            Channels.newOutputStream(connection).write(String.join("", responses).getBytes(UTF_8));
            connection.shutdownOutput();
            Channels.newInputStream(connection).transferTo(received);
          } catch (IOException _) {
            // The test is over, and has closed its end.
          }
        });
    Daemon daemon = new Daemon(new DaemonAddress.Unix(socket));
    resources.add(daemon);
    return daemon;
  }
}
