package dev.trivet.api.webhooks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Ticker;
import dev.trivet.errors.TrivetException;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.pem.PemFiles;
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
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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
  @Tag("system")
  void aPrivateCaAddsToThePublicOnes(@TempDir Path directory) throws Exception {
    Path ca = new TestCertificates(directory, "ca").authority();
    TrustManagerFactory runtime = TrustManagerFactory.getInstance("PKIX");
    runtime.init((KeyStore) null);
    List<X509Certificate> expected = new ArrayList<>(PemFiles.certificates(ca));
    expected.addAll(
        List.of(((X509TrustManager) runtime.getTrustManagers()[0]).getAcceptedIssuers()));

    assertThat(ReceiverTrust.withPublicCas(Files.readString(ca)).getAcceptedIssuers())
        .hasSameElementsAs(expected);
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
    assertThat(ntfy.headers().getFirst("X-Priority")).isEqualTo("urgent");
    assertThat(receiver.at("/SLACK").getFirst().field("unfurl_links")).isEqualTo("false");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a"})
  void aLongVerdictIsCutBetweenCharacters(String start) {
    ClusterStatusResponse.Builder status = ClusterStatusResponse.newBuilder();
    status.getVerdictBuilder().setSummary(start + "🦊".repeat(2_000));
    WebhookRecord.Builder webhook = WebhookRecord.newBuilder();
    webhook.getConfigBuilder().getSettingsBuilder().setType(WebhookType.NTFY);

    Payload payload = AlertMessages.of(webhook.build(), AlertMessages.Change.WORSE, status.build());

    assertThat(payload.body()).contains("🦊...");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "SLACK | 410 | channel_is_archived | HTTP 410 (channel_is_archived)",
        "SLACK | 200 | {\"ok\":false,\"error\":\"hush\"} | Slack rejected",
        "SLACK | 404 | /hush was not found | HTTP 404",
        "NTFY | 404 | {\"code\":40401,\"error\":\"hush\"} | must end with a topic",
        "NTFY | 429 | {\"code\":42908,\"http\":429} | daily limit",
        "HEARTBEAT | 200 | OK (not found) | does not know this check",
        "JSON | 400 | hush_hush | HTTP 400"
      })
  void anErrorShowsTheServicesCodeAndNothingElseOfTheResponse(
      WebhookType type, int status, String body, String error) throws Exception {
    WebhookConfig.Builder config = config(receiver.url("/hush"), "").toBuilder();
    config.getSettingsBuilder().setType(type);
    receiver.respondWith(status, Map.of(), body);

    assertThat(sender.send(config.build(), TEXT)).contains(error).doesNotContain("hush");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"429 | 90 | 90", "503 | 86400 | 300", "429 | Fri, 31 Dec 9999 23:59:59 GMT | 300"})
  void aReceiverGetsNoRequestUntilItsRetryAfterIsOver(int status, String header, int seconds)
      throws Exception {
    AtomicLong nanos = new AtomicLong();
    Ticker ticker =
        new Ticker() {
          @Override
          public long read() {
            return nanos.get();
          }
        };
    HttpSender waiting = new HttpSender(cipher, Duration.ofMinutes(1), ticker);
    WebhookConfig busy = config(receiver.url("/busy"), "");
    WebhookConfig tested = config(receiver.url("/tested"), "");
    receiver.respondWith(status, Map.of("Retry-After", header), "");
    String error = waiting.send(busy, TEXT);
    assertThat(waiting.send(tested, TEXT)).isEqualTo(error).contains("HTTP " + status);
    receiver.respondWith(200, Map.of(), "ok");

    nanos.set(Duration.ofSeconds(seconds).toNanos() - 1);
    assertThat(waiting.send(busy, TEXT)).isEqualTo(error);
    assertThat(receiver.at("/busy")).isEmpty();
    assertThat(waiting.sendNow(tested, TEXT) + waiting.send(tested, TEXT)).isEmpty();
    nanos.incrementAndGet();
    assertThat(waiting.send(busy, TEXT)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0", "-5", "soon", "Sun, 06 Nov 1994 08:49:37 GMT"})
  void aRetryAfterThatIsOverOrMalformedCausesNoWait(String header) {
    assertThat(new Response(429, "", header).requestedWait(Instant.now())).isZero();
  }

  private WebhookConfig config(String url, String token) {
    return cipher.encrypt(WebhookTarget.newBuilder().setUrl(url).setToken(token).build());
  }

  private static TargetCipher cipherOf(String secret) {
    return new TargetCipher(ClusterSecret.of(secret), new SecureRandom());
  }
}
