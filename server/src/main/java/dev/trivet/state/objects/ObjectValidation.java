package dev.trivet.state.objects;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.log.CommitManifest;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Validates bucket names and manifests, independently of the state. */
public final class ObjectValidation {
  private static final int MAX_KEY_BYTES = 1024;
  private static final int MAX_EXTENTS = 10_000;
  private static final int MAX_MANIFEST_BYTES = 512 << 10;
  private static final int DIGEST_BYTES = 32;
  private static final int MD5_BYTES = 16;
  private static final int MAX_ATTRIBUTES_BYTES = 64 << 10;
  private static final int MAX_TAGS = 10;
  private static final int MAX_TAG_KEY_LENGTH = 128;
  private static final int MAX_TAG_VALUE_LENGTH = 256;

  private ObjectValidation() {}

  /** S3's rules for names, except for reserved prefixes and suffixes. */
  static boolean isBucketName(String name) {
    if (!name.matches("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]")) {
      return false;
    }
    boolean hasEmptyLabel = name.contains("..");
    boolean looksLikeAddress = name.matches("[0-9]+\\.[0-9]+\\.[0-9]+\\.[0-9]+");
    return !hasEmptyLabel && !looksLikeAddress;
  }

  static void requireKey(String key) {
    int bytes = key.getBytes(UTF_8).length;
    require(
        bytes > 0 && bytes <= MAX_KEY_BYTES,
        "an object's name has 1 to " + MAX_KEY_BYTES + " bytes, got " + bytes);
  }

  static void requireValid(ObjectAttributes attributes) {
    requireValidTags(attributes.getTagsMap());
    require(
        attributes.getSerializedSize() <= MAX_ATTRIBUTES_BYTES,
        "an object's metadata, headers and tags have at most 64 KiB together");
  }

  static void requireValidTags(Map<String, String> tags) {
    if (tags.size() > MAX_TAGS) {
      throw ErrorCode.INVALID_TAG.exception("an object has at most 10 tags, got " + tags.size());
    }
    tags.forEach((key, value) -> {
      if (key.isEmpty()
          || key.length() > MAX_TAG_KEY_LENGTH
          || value.length() > MAX_TAG_VALUE_LENGTH) {
        throw ErrorCode.INVALID_TAG.exception(
            "a tag's key has 1 to 128 characters, and its value at most 256");
      }
    });
  }

  static void requireValid(Content content) {
    int md5 = content.getMd5().size();
    int sha256 = content.getSha256().size();
    require(
        (md5 == 0 || md5 == MD5_BYTES)
            && (sha256 == 0 || sha256 == DIGEST_BYTES)
            && md5 + sha256 > 0,
        "content needs a well-formed MD5 or SHA-256");
    Checksums.requireValid(content.getChecksum());
    long size = content.getInline().size();
    require(
        size <= (content.getPiecesCount() == 0 ? ObjectCommands.MAX_INLINE_BYTES : 0),
        "inline content has at most 64 KiB and no extents");
    require(content.getPiecesCount() <= MAX_EXTENTS, "content has at most 10000 extents");
    for (Piece piece : content.getPiecesList()) {
      long extentBytes = piece.getExtent().getSizeBytes();
      require(
          piece.getExtent().getId().size() == ExtentId.BYTES
              && extentBytes <= 1L << 30
              && piece.getOffset() >= 0
              && piece.getOffset() < extentBytes
              && piece.getLength() > 0
              && piece.getLength() <= extentBytes - piece.getOffset(),
          "malformed range of an extent");
      size += piece.getLength();
    }
    require(size == content.getSizeBytes(), "the content does not have the given size");
  }

  private static void require(boolean isValid, String message) {
    if (!isValid) {
      throw ErrorCode.INVALID_ARGUMENT.exception(message);
    }
  }

  /** Null when the command is well-formed. */
  public static @Nullable Outcome rejectForm(CommitManifest command) {
    Manifest manifest = command.getManifest();
    int keyBytes = command.getKey().getBytes(UTF_8).length;
    if (keyBytes == 0 || keyBytes > MAX_KEY_BYTES) {
      return invalid("an object's name has 1 to " + MAX_KEY_BYTES + " bytes, got " + keyBytes);
    }
    if (manifest.getSha256().size() != DIGEST_BYTES) {
      return invalid(
          "a SHA-256 has " + DIGEST_BYTES + " bytes, got " + manifest.getSha256().size());
    }
    if (manifest.getExtentsCount() > MAX_EXTENTS
        || manifest.getSerializedSize() > MAX_MANIFEST_BYTES) {
      return invalid(
          "a manifest has at most "
              + MAX_EXTENTS
              + " extents and "
              + MAX_MANIFEST_BYTES
              + " bytes, got "
              + manifest.getExtentsCount()
              + " and "
              + manifest.getSerializedSize());
    }
    return manifest.getIsInline() ? rejectInline(command) : rejectExtents(command);
  }

  private static @Nullable Outcome rejectInline(CommitManifest command) {
    int size = command.getInlineContent().size();
    if (size > ObjectCommands.MAX_INLINE_BYTES) {
      return invalid(
          "inline content has at most " + ObjectCommands.MAX_INLINE_BYTES + " bytes, got " + size);
    }
    if (command.getManifest().getExtentsCount() != 0
        || command.getManifest().getSizeBytes() != size) {
      return invalid("an inline manifest has no extents and its content's size: " + size);
    }
    return null;
  }

  private static @Nullable Outcome rejectExtents(CommitManifest command) {
    if (!command.getInlineContent().isEmpty()) {
      return invalid("only an inline manifest comes with content");
    }
    long total = 0;
    for (Extent extent : command.getManifest().getExtentsList()) {
      if (extent.getId().size() != ExtentId.BYTES) {
        return invalid("an extent id has 16 bytes, got " + extent.getId().size());
      }
      if (extent.getSizeBytes() < 1 || extent.getSizeBytes() > 1L << 30) {
        return invalid("an extent has 1 byte to 1 GiB, got " + extent.getSizeBytes());
      }
      total += extent.getSizeBytes();
    }
    if (total != command.getManifest().getSizeBytes()) {
      return invalid(
          "the extents have "
              + total
              + " bytes, the manifest says "
              + command.getManifest().getSizeBytes());
    }
    return null;
  }

  private static Outcome invalid(String message) {
    return EntryContext.reject(ErrorCode.INVALID_ARGUMENT, message);
  }
}
