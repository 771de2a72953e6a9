package dev.trivet.api.s3.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.common.Digests;

/** The credential of a signature: {@code KEY/yyyyMMdd/REGION/s3/aws4_request}, for any region. */
record CredentialScope(String accessKeyId, String date, String region) {
  private static final int MAX_CHARS = 256;

  /**
   * @param errorCode the S3 error for a malformed credential, which depends on where it was sent
   */
  static CredentialScope parse(String text, String errorCode) {
    String[] parts = text.split("/", -1);
    if (text.length() > MAX_CHARS || parts.length != 5 || !parts[4].equals("aws4_request")) {
      throw S3AuthException.badRequest(
          errorCode, "The credential must have the form KEY/YYYYMMDD/REGION/s3/aws4_request.");
    }
    if (!parts[3].equals("s3")) {
      throw S3AuthException.badRequest(
          errorCode, "The credential is for the service '" + parts[3] + "'; expected 's3'.");
    }
    return new CredentialScope(parts[0], parts[1], parts[2]);
  }

  /** The scope as it appears in a string to sign. */
  String text() {
    return date + "/" + region + "/s3/aws4_request";
  }

  byte[] signingKey(String secret) {
    byte[] key = Digests.hmac(("AWS4" + secret).getBytes(UTF_8), date);
    return Digests.hmac(Digests.hmac(Digests.hmac(key, region), "s3"), "aws4_request");
  }
}
