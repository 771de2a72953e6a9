package dev.trivet.peer;

import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The secret shared by the nodes of a cluster. Each call between them carries its digest, and calls
 * without it are rejected. An eavesdropper on the network can read the digest.
 */
public final class ClusterSecret {
  /** No secret: every caller is accepted. */
  public static final ClusterSecret NONE = new ClusterSecret("", "", List.of());

  /** The metadata key for the digest, on both the peer port and the Raft port. */
  public static final String HEADER = "trivet-secret";

  private static final int MIN_BYTES = 16;
  private static final int MAX_BYTES = 4096;

  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private final String text;
  private final String token;
  private final List<String> accepted;

  private ClusterSecret(String text, String token, List<String> accepted) {
    this.text = text;
    this.token = token;
    this.accepted = accepted;
  }

  /**
   * Reads a secret; white space at both ends and a byte order mark do not count.
   *
   * @throws TrivetException INVALID_ARGUMENT when the file cannot be read, or holds fewer than 16
   *     or more than 4,096 bytes
   */
  public static ClusterSecret read(Path file) {
    try {
      return of(Files.readString(file));
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the secret cannot be read: " + e, e);
    }
  }

  /** Creates a secret from its text. */
  public static ClusterSecret of(String text) {
    byte[] secret = text.strip().getBytes(StandardCharsets.UTF_8);
    if (secret.length < MIN_BYTES || secret.length > MAX_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the cluster secret must have %d to %d bytes, got %d"
              .formatted(MIN_BYTES, MAX_BYTES, secret.length));
    }
    // Older nodes count a byte order mark as a part of the secret. So a node sends the digest of
    // its file as they compute it, and accepts the secret both with and without the mark.
    String given = text.strip();
    String plain = given.startsWith(BYTE_ORDER_MARK) ? given.substring(1).strip() : given;
    String token = digest(given);
    return new ClusterSecret(
        plain, token, List.of(token, digest(plain), digest(BYTE_ORDER_MARK + plain)));
  }

  private static String digest(String secret) {
    return Digests.sha256Hex(secret.getBytes(StandardCharsets.UTF_8));
  }

  /** A key for another purpose, which cannot be computed from the {@link #token} on the wire. */
  public byte[] deriveKey(String purpose) {
    return HexFormat.of().parseHex(digest(purpose + "\0" + text));
  }

  public boolean isNone() {
    return token.isEmpty();
  }

  /** The digest that a call carries. Must not be logged. */
  public String token() {
    return token;
  }

  /** Whether a call with this token is accepted. Compares in constant time. */
  public boolean admits(@Nullable String carried) {
    if (isNone() || carried == null) {
      return isNone();
    }
    byte[] bytes = carried.getBytes(StandardCharsets.US_ASCII);
    boolean matches = false;
    for (String known : accepted) {
      matches |= MessageDigest.isEqual(known.getBytes(StandardCharsets.US_ASCII), bytes);
    }
    return matches;
  }

  /** The error for a rejected call. */
  public static TrivetException rejection() {
    return ErrorCode.WRONG_CLUSTER.exception("the caller does not know this cluster's secret");
  }

  @Override
  public String toString() {
    return isNone() ? "no secret" : "a secret";
  }
}
