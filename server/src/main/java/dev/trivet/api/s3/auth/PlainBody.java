package dev.trivet.api.s3.auth;

import dev.trivet.common.Digests;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A body without chunk framing, checked against the SHA-256 that was signed, if any. */
final class PlainBody extends VerifiedBody {
  private final InputStream raw;
  private final byte @Nullable [] expected;
  private final @Nullable MessageDigest digest;

  PlainBody(InputStream raw, byte @Nullable [] expected) {
    this.raw = raw;
    this.expected = expected;
    this.digest = expected == null ? null : Digests.sha256();
  }

  @Override
  int decode(byte[] buffer, int offset, int length) throws IOException {
    int count = raw.read(buffer, offset, length);
    if (digest != null) {
      if (count >= 0) {
        digest.update(buffer, offset, count);
      } else if (!MessageDigest.isEqual(digest.digest(), expected)) {
        throw S3AuthException.badRequest(
            "XAmzContentSHA256Mismatch", "The body does not match x-amz-content-sha256.");
      }
    }
    return count;
  }

  @Override
  public Map<String, String> trailers() {
    return Map.of();
  }
}
