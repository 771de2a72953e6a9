package dev.trivet.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** The hash functions that every Java platform has, without their checked exceptions. */
public final class Digests {
  private static final String HMAC = "HmacSHA256";

  private Digests() {}

  public static MessageDigest md5() {
    return of("MD5");
  }

  public static MessageDigest sha1() {
    return of("SHA-1");
  }

  public static MessageDigest sha256() {
    return of("SHA-256");
  }

  public static String sha256Hex(byte[] content) {
    return HexFormat.of().formatHex(sha256().digest(content));
  }

  /** Reads and closes a stream. */
  public static String md5Hex(InputStream content) throws IOException {
    MessageDigest md5 = md5();
    try (InputStream in = new DigestInputStream(content, md5)) {
      in.transferTo(OutputStream.nullOutputStream());
    }
    return hex(md5);
  }

  /** Finishes a digest. */
  public static String hex(MessageDigest digest) {
    return HexFormat.of().formatHex(digest.digest());
  }

  /** Finishes a SHA-256. Throws DATA_CORRUPT, with both values, unless it is the manifest's. */
  public static void require(MessageDigest sha256, ByteString expected, String what) {
    String seen = hex(sha256);
    String wanted =
        expected.isEmpty() ? "(none)" : HexFormat.of().formatHex(expected.toByteArray());
    if (!seen.equals(wanted)) {
      throw ErrorCode.DATA_CORRUPT.exception(
          what + ": SHA-256 " + seen + ", the manifest says " + wanted);
    }
  }

  /** An independent digest in the same state. */
  public static MessageDigest copy(MessageDigest digest) {
    try {
      return (MessageDigest) digest.clone();
    } catch (CloneNotSupportedException e) {
      throw new IllegalStateException("the JDK's digests can be cloned", e);
    }
  }

  /** The HMAC-SHA-256 of some parts, one after the other. */
  public static byte[] hmac(byte[] key, byte[]... parts) {
    try {
      Mac mac = Mac.getInstance(HMAC);
      mac.init(new SecretKeySpec(key, HMAC));
      for (byte[] part : parts) {
        mac.update(part);
      }
      return mac.doFinal();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java platform lacks " + HMAC, e);
    }
  }

  /** The HMAC-SHA-256 of a text in UTF-8. */
  public static byte[] hmac(byte[] key, String text) {
    return hmac(key, text.getBytes(UTF_8));
  }

  private static MessageDigest of(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java platform lacks " + algorithm, e);
    }
  }
}
