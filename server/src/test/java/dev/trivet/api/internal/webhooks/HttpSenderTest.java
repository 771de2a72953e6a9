package dev.trivet.api.internal.webhooks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.TrivetException;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.console.Verdict;
import dev.trivet.proto.webhooks.WebhookConfig;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.proto.webhooks.WebhookTarget;
import dev.trivet.proto.webhooks.WebhookType;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URL;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HttpSenderTest {
  private static final Payload TEXT = new Payload(Map.of(), "text");

  private final TargetCipher cipher = cipherOf("the secret of this cluster");
  private final HttpSender sender = new HttpSender(cipher, Duration.ofMinutes(1));
  private final WebhookReceiver receiver;

  HttpSenderTest() throws IOException {
    receiver = new WebhookReceiver();
  }

  @AfterEach
  void stop() {
    receiver.close();
  }

  @Test
  void credentialsReachTheReceiverAndAreNotStoredInTheClear() throws Exception {
    WebhookConfig basic =
        config(" " + receiver.url("/hush?a=%2F#x\r\n").replace("http://", "HTTP://me:p%40+@"), "");
    WebhookConfig bearer = config(receiver.url(""), "hush\n");

    assertThat(sender.send(basic, TEXT) + sender.send(bearer, TEXT)).isEmpty();

    assertThat(receiver.at("/hush?a=%2F").getFirst().headers().getFirst("Authorization"))
        .isEqualTo("Basic bWU6cEAr");
    assertThat(receiver.at("/").getFirst().headers().getFirst("Authorization"))
        .isEqualTo("Bearer hush");
    assertThat(basic.getOrigin()).isEqualTo(receiver.url(""));
    assertThat(basic.toByteString().concat(bearer.toByteString()).toStringUtf8())
        .doesNotContain("hush");
    assertThat(
            new HttpSender(cipherOf("the secret of another cluster"), Duration.ofMinutes(1))
                .check(basic))
        .contains("another secret file");
  }

  @ParameterizedTest
  @ValueSource(ints = {301, 302, 307, 401, 404, 500})
  void onlySuccessCountsAndRedirectsAreNotFollowed(int status) throws Exception {
    receiver.respondWith(request -> request.target().equals("/moved") ? 200 : status);

    assertThat(sender.send(config(receiver.url("/hush"), ""), TEXT))
        .contains("HTTP " + status)
        .doesNotContain("hush");
    assertThat(receiver.at("/moved")).isEmpty();
  }

  @Test
  void aReceiverThatNeverRespondsLosesItsConnection() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      // This loads the classes, so that the next request connects before its time is over.
      assertThat(sender.send(config(receiver.url("/"), ""), TEXT)).isEmpty();
      WebhookConfig config = config("http://127.0.0.1:" + silent.getLocalPort(), "");

      assertThat(new HttpSender(cipher, Duration.ofSeconds(2)).send(config, TEXT))
          .contains("did not respond");

      silent.setSoTimeout(60_000);
      try (Socket connection = silent.accept()) {
        connection.setSoTimeout(60_000);
        assertThat(connection.getInputStream().readAllBytes())
            .asString(UTF_8)
            .startsWith("POST / ");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "hush",
        "file:///hush",
        "http:///hush",
        "http://a:99999/hush",
        "http://a/hush hush",
        "http://a/hush\r\nB: c",
        "http://a/hush%",
        "http://hush%@a/"
      })
  void aMalformedUrlIsRejectedWithoutBeingQuoted(String url) {
    assertThatThrownBy(() -> config(url, ""))
        .isInstanceOf(TrivetException.class)
        .hasNoCause()
        .hasMessageNotContaining("hush");
  }

  @Test
  void theNameOfASwarmServiceIsAHost() throws Exception {
    URL url = requireNonNull(cipher.decrypt(config("http://app_worker:8080/in", ""))).uri().toURL();

    assertThat(url.getHost() + " " + url.getPort()).isEqualTo("app_worker 8080");
  }

  @Test
  void textStaysTextInEveryFormat() throws Exception {
    String text = "<!channel> & \"ü\"\n";
    ClusterStatusResponse.Builder status = ClusterStatusResponse.newBuilder();
    status
        .getVerdictBuilder()
        .setLevel(Verdict.Level.CRITICAL)
        .setSummary(text)
        .addDetails("€".repeat(5_000));

    for (WebhookType type : List.of(WebhookType.JSON, WebhookType.NTFY, WebhookType.SLACK)) {
      WebhookRecord.Builder webhook = WebhookRecord.newBuilder().setName("ops");
      webhook.getConfigBuilder().getSettingsBuilder().setType(type);
      assertThat(
              sender.send(
                  config(receiver.url("/" + type), ""),
                  AlertMessages.of(webhook.build(), AlertMessages.Change.WORSE, status.build())))
          .isEmpty();
    }

    assertThat(receiver.at("/JSON").getFirst().field("summary")).isEqualTo(text);
    assertThat(receiver.at("/SLACK").getFirst().field("text"))
        .contains("&lt;!channel&gt; &amp; \"ü\"");
    WebhookReceiver.Received ntfy = receiver.at("/NTFY").getFirst();
    assertThat(ntfy.body().getBytes(UTF_8)).startsWith(text.getBytes(UTF_8)).hasSizeLessThan(4_096);
    assertThat(ntfy.headers().getFirst("Title")).isEqualTo("Trivet (ops): CRITICAL");
    assertThat(ntfy.headers().getFirst("Priority")).isEqualTo("urgent");
  }

  private WebhookConfig config(String url, String token) {
    return cipher.encrypt(WebhookTarget.newBuilder().setUrl(url).setToken(token).build());
  }

  private static TargetCipher cipherOf(String secret) {
    return new TargetCipher(ClusterSecret.of(secret), new SecureRandom());
  }
}
