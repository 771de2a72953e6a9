package dev.trivet.state.objects;

import com.google.protobuf.ByteString;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.Part;
import java.math.BigInteger;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * The checksum and ETag of a multipart object, from those of its parts. Source: the S3 user guide,
 * "Checking object integrity".
 */
public final class Checksums {
  private Checksums() {}

  /** A CRC as S3 encodes it. */
  public static ByteString crcBytes(Checksum.Algorithm algorithm, long crc) {
    return ByteString.copyFrom(ObjectRows.number(crc)).substring(8 - sizeBytes(algorithm));
  }

  static void requireValid(Checksum checksum) {
    if (checksum.getValue().size() != sizeBytes(checksum.getAlgorithm())
        || checksum.getIsComposite()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("malformed " + checksum.getAlgorithm());
    }
  }

  /** SHAs cannot be combined into a full-object checksum, and S3 has no composite CRC64NVME. */
  static void requireValidForUpload(Checksum kind) {
    boolean isValid =
        switch (kind.getAlgorithm()) {
          case CRC32, CRC32C -> true;
          case NONE, CRC64NVME -> !kind.getIsComposite();
          case SHA1, SHA256 -> kind.getIsComposite();
          case UNRECOGNIZED -> false;
        };
    if (!isValid || !kind.getValue().isEmpty()) {
      throw ErrorCode.INVALID_OBJECT_REQUEST.exception(
          "a multipart upload cannot have a "
              + (kind.getIsComposite() ? "composite" : "full-object")
              + " checksum of algorithm "
              + kind.getAlgorithm());
    }
  }

  static String etag(List<Part> parts) {
    MessageDigest md5 = Digests.md5();
    parts.forEach(part -> md5.update(HexFormat.of().parseHex(part.getEtag())));
    return HexFormat.of().formatHex(md5.digest()) + "-" + parts.size();
  }

  /** Every part has a checksum of the algorithm of {@code kind}. */
  static Checksum combine(Checksum kind, List<Part> parts) {
    Checksum.Algorithm algorithm = kind.getAlgorithm();
    ByteString value =
        kind.getIsComposite()
            ? composite(algorithm, parts)
            : crcBytes(algorithm, fullCrc(algorithm, parts));
    return kind.toBuilder().setValue(value).build();
  }

  private static ByteString composite(Checksum.Algorithm algorithm, List<Part> parts) {
    byte[] values =
        ByteString.copyFrom(parts.stream().map(part -> part.getChecksum().getValue()).toList())
            .toByteArray();
    if (algorithm == Checksum.Algorithm.SHA1 || algorithm == Checksum.Algorithm.SHA256) {
      MessageDigest sha = algorithm == Checksum.Algorithm.SHA1 ? Digests.sha1() : Digests.sha256();
      return ByteString.copyFrom(sha.digest(values));
    }
    java.util.zip.Checksum crc = algorithm == Checksum.Algorithm.CRC32 ? new CRC32() : new CRC32C();
    crc.update(values);
    return crcBytes(algorithm, crc.getValue());
  }

  /** crc(A B) = crc(A) * x^(8 * length(B)) + crc(B), as in zlib's crc32_combine. */
  private static long fullCrc(Checksum.Algorithm algorithm, List<Part> parts) {
    Polynomials field =
        switch (algorithm) {
          case CRC32 -> new Polynomials(0xEDB88320L, 1L << 31);
          case CRC32C -> new Polynomials(0x82F63B78L, 1L << 31);
          default -> new Polynomials(Long.reverse(0xAD93D23594C93659L), 1L << 63);
        };
    long crc = 0;
    long shiftBytes = -1;
    long shift = 0;
    for (Part part : parts) {
      if (part.getSizeBytes() != shiftBytes) {
        shiftBytes = part.getSizeBytes();
        shift = field.powerOfX(8 * shiftBytes);
      }
      long value = new BigInteger(1, part.getChecksum().getValue().toByteArray()).longValue();
      crc = field.multiply(shift, crc) ^ value;
    }
    return crc;
  }

  private static int sizeBytes(Checksum.Algorithm algorithm) {
    return switch (algorithm) {
      case NONE -> 0;
      case CRC32, CRC32C -> 4;
      case CRC64NVME -> 8;
      case SHA1 -> 20;
      case SHA256 -> 32;
      case UNRECOGNIZED -> -1;
    };
  }

  /** Polynomials over GF(2) modulo a CRC's, with reflected bits: {@code one} is the highest bit. */
  private record Polynomials(long modulus, long one) {
    long multiply(long a, long b) {
      long product = 0;
      long term = b;
      for (long bit = one; bit != 0; bit >>>= 1) {
        product ^= (a & bit) == 0 ? 0 : term;
        term = (term & 1) == 0 ? term >>> 1 : (term >>> 1) ^ modulus;
      }
      return product;
    }

    long powerOfX(long exponent) {
      long power = one;
      long square = one >>> 1;
      for (long rest = exponent; rest != 0; rest >>>= 1) {
        power = (rest & 1) == 0 ? power : multiply(power, square);
        square = multiply(square, square);
      }
      return power;
    }
  }
}
