package dev.trivet.api.s3.auth;

import static dev.trivet.api.s3.auth.SdkSigning.ALICE;
import static dev.trivet.api.s3.auth.SdkSigning.NOW;
import static dev.trivet.api.s3.auth.SdkSigning.authenticatorAt;
import static dev.trivet.api.s3.auth.SdkSigning.put;
import static dev.trivet.api.s3.auth.SdkSigning.sign;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.api.s3.auth.SdkSigning.Mode;
import dev.trivet.api.s3.auth.SdkSigning.Sent;
import dev.trivet.common.Digests;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

final class S3AuthenticatorTest {
  private static final byte[] CONTENT = "hello".getBytes(UTF_8);
  private static final String POLICY =
      """
      {"expiration": "2026-03-01T13:00:00.000Z", "conditions": [
        {"bucket": "photos"}, ["starts-with", "$Key", "in/"], ["starts-with", "$Content-Type", "image/"],
        ["content-length-range", 1, "10"],
        ["starts-with", "$x-amz-credential", ""], {"x-amz-algorithm": "AWS4-HMAC-SHA256"}]}
      """;

  @Test
  void aProxyMayDropALengthOfZeroAndAddCloudFrontsId() throws IOException {
    Sent empty = sign(Mode.UNSIGNED, new byte[0]);
    assertThat(empty.head().header("authorization")).contains("content-length;");

    assertThat(withoutLength(empty).receive()).isEmpty();
    assertThat(empty.withHeader("x-amz-cf-id", "1").receive()).isEmpty();
    for (Sent changed :
        List.of(
            withoutLength(empty).withHeader("transfer-encoding", "chunked"),
            withoutLength(sign(Mode.UNSIGNED, CONTENT)))) {
      assertThatThrownBy(changed::receive).hasMessageContaining("does not match");
    }
  }

  private static Sent withoutLength(Sent sent) {
    RequestHead head = sent.head();
    Map<String, List<String>> headers = new HashMap<>(head.headers());
    headers.remove("content-length");
    return new Sent(
        new RequestHead(head.method(), head.rawPath(), head.rawQuery(), headers), sent.body());
  }

  @ParameterizedTest
  @EnumSource
  void acceptsWhatTheSdkSigns(Mode mode) throws IOException {
    Random random = new Random(mode.name().hashCode());
    for (int size : new int[] {0, 1, 128 << 10, 300_001}) {
      byte[] content = new byte[size];
      random.nextBytes(content);
      SdkHttpRequest.Builder request =
          put()
              .encodedPath("/bucket/" + SdkHttpUtils.urlEncodeIgnoreSlashes("a//../ü +%&=?*~😀 "))
              .appendRawQueryParameter("tagging", null)
              .appendRawQueryParameter("a-b", "/ +ü=&")
              .appendRawQueryParameter("a", "2")
              .appendRawQueryParameter("a", "1")
              .appendHeader("x-amz-meta-list", "  two   words ")
              .appendHeader("x-amz-meta-list", "more");

      Sent sent = sign(mode, request, content);

      assertThat(authenticatorAt(NOW).authenticate(sent.head()).identity()).isEqualTo(ALICE);
      assertThat(sent.receive()).isEqualTo(content);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"HASHED", "PRESIGNED"})
  void rejectsAChangedRequest(Mode mode) {
    Sent sent = sign(mode, put().putHeader("x-amz-meta-a", "1"), CONTENT);
    RequestHead head = sent.head();

    for (RequestHead changed :
        List.of(
            new RequestHead("DELETE", head.rawPath(), head.rawQuery(), head.headers()),
            new RequestHead("PUT", "/bucket/other", head.rawQuery(), head.headers()),
            new RequestHead("PUT", head.rawPath(), head.rawQuery() + "&acl", head.headers()),
            sent.withHeader("x-amz-meta-a", "2").head(),
            sent.withHeader("host", "other.test").head())) {
      assertRejected("SignatureDoesNotMatch", () -> authenticatorAt(NOW).authenticate(changed));
    }
    assertRejected("AccessDenied", sent.withHeader("x-amz-copy-source", "/secret/key")::receive);
  }

  @Test
  void aHeaderSignatureIsValidWithinFifteenMinutes() {
    RequestHead head = sign(Mode.HASHED, CONTENT).head();

    assertThat(authenticatorAt(NOW.plusSeconds(900)).authenticate(head).identity())
        .isEqualTo(ALICE);
    assertRejected(
        "RequestTimeTooSkewed", () -> authenticatorAt(NOW.plusSeconds(901)).authenticate(head));
    assertRejected(
        "RequestTimeTooSkewed", () -> authenticatorAt(NOW.minusSeconds(901)).authenticate(head));
  }

  @Test
  void aPresignedUrlIsValidUntilItExpires() {
    RequestHead head = sign(Mode.PRESIGNED, CONTENT).head();

    assertThat(authenticatorAt(NOW.plusSeconds(3600)).authenticate(head).identity())
        .isEqualTo(ALICE);
    assertRejected("AccessDenied", () -> authenticatorAt(NOW.plusSeconds(3601)).authenticate(head));
    assertRejected("AccessDenied", () -> authenticatorAt(NOW.minusSeconds(901)).authenticate(head));
  }

  @Test
  void aCachedSigningKeyDoesNotOutliveItsSecret() {
    RequestHead head = sign(Mode.HASHED, CONTENT).head();
    Map<String, Credential> keys = new HashMap<>();
    S3Authenticator authenticator = new S3Authenticator(keys::get, InstantSource.fixed(NOW));
    keys.put(ALICE.accessKeyId(), new Credential(ALICE, SdkSigning.SECRET));
    assertThat(authenticator.authenticate(head).identity()).isEqualTo(ALICE);

    keys.put(ALICE.accessKeyId(), new Credential(ALICE, "another"));
    assertRejected("SignatureDoesNotMatch", () -> authenticator.authenticate(head));
    keys.clear();
    assertRejected("InvalidAccessKeyId", () -> authenticator.authenticate(head));
  }

  @Test
  void anUnsignedRequestIsAnonymousAndVersionTwoIsRejected() {
    RequestHead unsigned = new RequestHead("GET", "/b/k", "", Map.of());
    RequestHead query = new RequestHead("GET", "/b/k", "AWSAccessKeyId=A&Signature=x", Map.of());
    Sent header = new Sent(unsigned, CONTENT).withHeader("authorization", "AWS A:x");

    assertThat(authenticatorAt(NOW).authenticate(unsigned).identity().isAnonymous()).isTrue();
    assertThatThrownBy(header::receive).hasMessageContaining("use AWS4-HMAC-SHA256");
    assertThatThrownBy(new Sent(query, CONTENT)::receive)
        .hasMessageContaining("use AWS4-HMAC-SHA256");
  }

  @ParameterizedTest
  @EnumSource(names = {"HASHED", "SIGNED_CHUNKS", "SIGNED_TRAILER"})
  void rejectsASignedBodyWithAnyByteChanged(Mode mode) {
    Sent sent = sign(mode, CONTENT);

    for (int i = 0; i < sent.body().length; i++) {
      byte[] changed = sent.body().clone();
      changed[i] ^= 0x40;
      assertThatThrownBy(new Sent(sent.head(), changed)::receive, "byte %d", i)
          .isInstanceOf(S3AuthException.class);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"HASHED", "SIGNED_CHUNKS", "SIGNED_TRAILER", "UNSIGNED_TRAILER"})
  void rejectsABodyTruncatedBeforeItsFinalEmptyLine(Mode mode) {
    Sent sent = sign(mode, CONTENT);

    for (int length = 0; length < sent.body().length - 2; length++) {
      assertThatThrownBy(
              new Sent(sent.head(), Arrays.copyOf(sent.body(), length))::receive,
              "%d bytes",
              length)
          .isInstanceOf(S3AuthException.class);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SIGNED_TRAILER", "UNSIGNED_TRAILER"})
  void returnsTheTrailers(Mode mode) throws IOException {
    Sent sent = sign(mode, CONTENT);
    Authenticated request = authenticatorAt(NOW).authenticate(sent.head());
    VerifiedBody body = request.body(new ByteArrayInputStream(sent.body()));

    assertThat(body.readAllBytes()).isEqualTo(CONTENT);
    assertThat(request.decodedLength()).isEqualTo(CONTENT.length);
    assertThat(body.trailers()).isEqualTo(Map.of("x-amz-checksum-crc32", "NhCmhg=="));
  }

  @Test
  void rejectsUnsignedChunksThatDifferFromTheSignedHeaders() {
    Sent sent = sign(Mode.UNSIGNED_TRAILER, CONTENT);
    String body = new String(sent.body(), ISO_8859_1);
    Map<String, String> codes =
        Map.of(
            body.replace("5\r\nhello", "4\r\nhell"), "IncompleteBody",
            body.replace("5\r\nhello", "6\r\nhello!"), "IncompleteBody",
            body.replace("crc32", "sha1"), "MalformedTrailerError",
            "0".repeat(1 << 20), "InvalidRequest");

    codes.forEach((changed, code) ->
        assertRejected(code, new Sent(sent.head(), changed.getBytes(ISO_8859_1))::receive));
  }

  @Test
  void aFormThatSatisfiesItsPolicyIsGrantedItsSizeRange() {
    PostGrant grant = authenticatorAt(NOW).authenticateForm("photos", form("x-ignore-me", "1"));

    assertThat(grant).isEqualTo(new PostGrant(ALICE, 1, 10));
    assertRejected("EntityTooSmall", () -> grant.requireLength(0));
    assertRejected("EntityTooLarge", () -> grant.requireLength(11));
  }

  @Test
  void rejectsAFormThatViolatesItsPolicy() {
    S3Authenticator now = authenticatorAt(NOW);
    S3Authenticator later = authenticatorAt(NOW.plusSeconds(3601));

    assertRejected("AccessDenied", () -> later.authenticateForm("photos", form("key", "in/a")));
    assertRejected("AccessDenied", () -> now.authenticateForm("other", form("key", "in/a")));
    assertRejected("AccessDenied", () -> now.authenticateForm("photos", form("key", "out/a")));
    assertRejected("AccessDenied", () -> now.authenticateForm("photos", form("tagging", "x")));
    assertRejected(
        "AccessDenied",
        () -> now.authenticateForm("photos", form("content-type", "image/png, text/html")));
    assertRejected(
        "SignatureDoesNotMatch", () -> now.authenticateForm("photos", form("policy", "e30=")));
  }

  /** A valid form, with one field set. */
  private static Map<String, String> form(String name, String value) {
    String policy = Base64.getEncoder().encodeToString(POLICY.getBytes(UTF_8));
    CredentialScope scope = new CredentialScope(ALICE.accessKeyId(), "20260301", "eu");
    Map<String, String> fields = new HashMap<>();
    fields.put("key", "in/cat.png");
    fields.put("content-type", "image/png");
    fields.put("policy", policy);
    fields.put("x-amz-algorithm", SignatureClaim.ALGORITHM);
    fields.put("x-amz-credential", ALICE.accessKeyId() + "/" + scope.text());
    fields.put(
        "x-amz-signature",
        HexFormat.of().formatHex(Digests.hmac(scope.signingKey(SdkSigning.SECRET), policy)));
    fields.put(name, value);
    return fields;
  }

  private static void assertRejected(String code, ThrowingCallable call) {
    assertThatExceptionOfType(S3AuthException.class)
        .isThrownBy(call)
        .extracting(S3AuthException::code)
        .isEqualTo(code);
  }
}
