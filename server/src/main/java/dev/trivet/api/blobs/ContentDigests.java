package dev.trivet.api.blobs;

import com.google.protobuf.ByteString;
import dev.trivet.common.Digests;
import dev.trivet.extents.Crc64Checksum;
import dev.trivet.extents.io.ByteArrays;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.Content;
import dev.trivet.state.objects.Checksums;
import java.security.MessageDigest;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The size and the requested digests of a stream of bytes. Used by one thread. */
final class ContentDigests {
  private final Checksum.Algorithm algorithm;
  private final @Nullable MessageDigest md5;
  private final @Nullable MessageDigest sha1;
  private final @Nullable MessageDigest sha256;
  private final java.util.zip.@Nullable Checksum crc;
  private long sizeBytes;

  /** Null until {@link #finish}. */
  private @Nullable Content result;

  ContentDigests(boolean withMd5, boolean withSha256, Checksum.Algorithm algorithm) {
    this.algorithm = algorithm;
    this.md5 = withMd5 ? Digests.md5() : null;
    this.sha1 = algorithm == Checksum.Algorithm.SHA1 ? Digests.sha1() : null;
    this.sha256 = withSha256 || algorithm == Checksum.Algorithm.SHA256 ? Digests.sha256() : null;
    this.crc =
        switch (algorithm) {
          case CRC32 -> new CRC32();
          case CRC32C -> new CRC32C();
          case CRC64NVME -> new Crc64Checksum();
          case NONE, SHA1, SHA256, UNRECOGNIZED -> null;
        };
  }

  void update(ByteString bytes) {
    if (result != null) {
      throw new IllegalStateException("the content has ended");
    }
    sizeBytes += bytes.size();
    update(md5, bytes);
    update(sha1, bytes);
    update(sha256, bytes);
    if (crc != null) {
      ByteArrays.forEach(bytes, crc::update);
    }
  }

  private static void update(@Nullable MessageDigest digest, ByteString bytes) {
    if (digest != null) {
      ByteArrays.forEach(bytes, digest::update);
    }
  }

  long sizeBytes() {
    return sizeBytes;
  }

  /** The size and digests, without the bytes. May be called again. */
  Content finish() {
    if (result == null) {
      Content.Builder content =
          Content.newBuilder().setSizeBytes(sizeBytes).setMd5(value(md5)).setSha256(value(sha256));
      if (algorithm != Checksum.Algorithm.NONE) {
        ByteString value =
            crc != null
                ? Checksums.crcBytes(algorithm, crc.getValue())
                : sha1 != null ? value(sha1) : content.getSha256();
        content.setChecksum(Checksum.newBuilder().setAlgorithm(algorithm).setValue(value));
      }
      result = content.build();
    }
    return result;
  }

  private static ByteString value(@Nullable MessageDigest digest) {
    return digest == null ? ByteString.EMPTY : ByteString.copyFrom(digest.digest());
  }
}
