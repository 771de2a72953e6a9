package dev.trivet.backup.repository;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import org.jspecify.annotations.Nullable;

/**
 * The frame of a repository's files: magic, format version, the payload or its nonce and
 * ciphertext, and a CRC32C. Both the checksum and the cipher's tag cover the file's name, so a file
 * in another's place counts as damaged. Thread-safe.
 */
final class Envelope {
  static final Envelope PLAIN = new Envelope(null);

  /** Its frames hold the payload as it is. */
  static final byte FORMAT_1 = 1;

  /** Its frames hold the payload in an {@link Encoding}. Versions up to 0.3 reject them. */
  static final byte FORMAT_2 = 2;

  /** As format 2. It keeps version 0.4, which knows no recipes, from opening the repository. */
  static final byte FORMAT_3 = 3;

  /** As format 3, after a change of the key. Versions up to 0.7 would not find the master key. */
  static final byte FORMAT_4 = 4;

  private static final byte[] MAGIC = "TRVBKUP".getBytes(US_ASCII);
  private static final int HEADER_BYTES = MAGIC.length + 1;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;
  private static final int CRC_BYTES = 4;

  private final @Nullable RepositoryKey key;
  private final SecureRandom random = new SecureRandom();

  Envelope(@Nullable RepositoryKey key) {
    this.key = key;
  }

  /** Null without encryption. */
  @Nullable RepositoryKey key() {
    return key;
  }

  /** A frame of format 1 is this much larger than its payload. */
  int overheadBytes() {
    return HEADER_BYTES + CRC_BYTES + (key == null ? 0 : NONCE_BYTES + TAG_BYTES);
  }

  /** The hash that names a metadata file. */
  ByteString hash(byte[] payload) {
    return ByteString.copyFrom(key == null ? Digests.sha256().digest(payload) : key.hash(payload));
  }

  /** The format of a frame that {@link #open} has accepted. */
  static byte formatOf(byte[] file) {
    return file[MAGIC.length];
  }

  byte[] seal(String name, byte[] payload) {
    return frame(FORMAT_1, name, payload);
  }

  byte[] seal(byte format, String name, byte[] payload) {
    return frame(format, name, format == FORMAT_1 ? payload : Encoding.plain(payload));
  }

  /** A frame of format 2 if compression helps, and otherwise one of format 1. */
  byte[] sealCompressed(String name, byte[] payload) {
    byte[] compressed = Encoding.compress(payload);
    return compressed == null ? seal(name, payload) : frame(FORMAT_2, name, compressed);
  }

  private byte[] frame(byte format, String name, byte[] payload) {
    byte[] file = new byte[payload.length + overheadBytes()];
    ByteBuffer out = ByteBuffer.wrap(file).put(MAGIC).put(format);
    if (key == null) {
      out.put(payload);
    } else {
      byte[] nonce = new byte[NONCE_BYTES];
      random.nextBytes(nonce);
      int start = out.put(nonce).position();
      try {
        var _ =
            cipher(Cipher.ENCRYPT_MODE, key, name, file)
                .doFinal(payload, 0, payload.length, file, start);
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("every JDK has AES-GCM", e);
      }
    }
    out.putInt(file.length - CRC_BYTES, checksum(name, file));
    return file;
  }

  /**
   * The verified payload.
   *
   * @throws TrivetException REPOSITORY_DAMAGED; REPOSITORY_UNUSABLE for a newer format
   */
  byte[] open(String name, byte[] file) {
    if (file.length < overheadBytes() || !hasMagic(file)) {
      throw damaged(name, "is truncated or not a file of a Trivet repository");
    }
    int end = file.length - CRC_BYTES;
    if (ByteBuffer.wrap(file).getInt(end) != checksum(name, file)) {
      throw damaged(name, "fails its checksum");
    }
    return switch (formatOf(file)) {
      case FORMAT_1 -> content(name, file, end);
      case FORMAT_2, FORMAT_3, FORMAT_4 -> Encoding.decode(name, content(name, file, end));
      default ->
          throw ErrorCode.REPOSITORY_UNUSABLE.exception(
              "the repository's file %s has format %d, and this version reads formats 1 to 4: upgrade trivet"
                  .formatted(name, formatOf(file) & 0xff));
    };
  }

  private byte[] content(String name, byte[] file, int end) {
    if (key == null) {
      return Arrays.copyOfRange(file, HEADER_BYTES, end);
    }
    try {
      int start = HEADER_BYTES + NONCE_BYTES;
      return cipher(Cipher.DECRYPT_MODE, key, name, file).doFinal(file, start, end - start);
    } catch (AEADBadTagException _) {
      throw damaged(name, "was altered, or encrypted with another key");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has AES-GCM", e);
    }
  }

  private static boolean hasMagic(byte[] file) {
    return Arrays.equals(file, 0, MAGIC.length, MAGIC, 0, MAGIC.length);
  }

  private static Cipher cipher(int mode, RepositoryKey key, String name, byte[] file)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        mode,
        key.encryption(),
        new GCMParameterSpec(8 * TAG_BYTES, file, HEADER_BYTES, NONCE_BYTES));
    cipher.updateAAD(name.getBytes(UTF_8));
    cipher.updateAAD(file, 0, HEADER_BYTES);
    return cipher;
  }

  private static int checksum(String name, byte[] file) {
    CRC32C crc = new CRC32C();
    crc.update(name.getBytes(UTF_8));
    crc.update(file, 0, file.length - CRC_BYTES);
    return (int) crc.getValue();
  }

  /** The damage that a read meets; null if there is none. Any other failure is thrown. */
  static @Nullable TrivetException damageOf(Supplier<?> read) {
    try {
      var _ = read.get();
      return null;
    } catch (TrivetException e) {
      requireDamage(e);
      return e;
    }
  }

  /** Rethrows any failure but damage. */
  static void requireDamage(TrivetException failure) {
    if (failure.code() != ErrorCode.REPOSITORY_DAMAGED) {
      throw failure;
    }
  }

  static TrivetException damaged(String name, String problem) {
    return ErrorCode.REPOSITORY_DAMAGED.exception("the repository's file " + name + " " + problem);
  }
}
