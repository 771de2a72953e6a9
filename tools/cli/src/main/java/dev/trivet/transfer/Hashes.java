package dev.trivet.transfer;

import dev.trivet.client.BlobSource;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** The digests of content that is streamed. */
public final class Hashes {
  private Hashes() {}

  public static MessageDigest md5() {
    return of("MD5");
  }

  public static MessageDigest sha256() {
    return of("SHA-256");
  }

  /** An independent digest in the same state. */
  public static MessageDigest copy(MessageDigest digest) {
    try {
      return (MessageDigest) digest.clone();
    } catch (CloneNotSupportedException e) {
      throw new IllegalStateException("the JDK's digests can be cloned", e);
    }
  }

  /** Reads all of the content, and returns its MD5 in hex. */
  public static String md5Of(BlobSource content) throws IOException {
    MessageDigest md5 = md5();
    try (InputStream in = new DigestInputStream(content.open(), md5)) {
      in.transferTo(OutputStream.nullOutputStream());
    }
    return hex(md5);
  }

  /** Finishes a digest. */
  public static String hex(MessageDigest digest) {
    return HexFormat.of().formatHex(digest.digest());
  }

  private static MessageDigest of(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java platform lacks " + algorithm, e);
    }
  }
}
