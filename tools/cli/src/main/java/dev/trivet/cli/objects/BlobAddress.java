package dev.trivet.cli.objects;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.ObjectName;

/**
 * A blob's address on the command line: {@code trivet:BUCKET/KEY}.
 *
 * @param key empty for the bucket itself, or for a key yet to be chosen; it may hold slashes
 */
public record BlobAddress(String bucket, String key) {
  private static final String MARK = "trivet:";

  /** Whether a text names a blob where it might also name a file. */
  static boolean isMarked(String text) {
    return text.startsWith(MARK);
  }

  /** Parses an address. The prefix is optional where only a blob can be meant. */
  public static BlobAddress parse(String text) {
    String place = isMarked(text) ? text.substring(MARK.length()) : text;
    int slash = place.indexOf('/');
    String bucket = slash < 0 ? place : place.substring(0, slash);
    if (bucket.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'" + text + "' has no bucket; expected BUCKET/KEY");
    }
    return new BlobAddress(bucket, slash < 0 ? "" : place.substring(slash + 1));
  }

  /** Parses the name of a bucket, which may be written as an address without a key. */
  static String parseBucket(String text) {
    BlobAddress address = parse(text);
    if (!address.key.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("'" + text + "' has a key; expected only BUCKET");
    }
    return address.bucket;
  }

  /** Parses the address of one blob. */
  public static BlobAddress parseWithKey(String text) {
    BlobAddress address = parse(text);
    if (address.key.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("'" + text + "' has no key; expected BUCKET/KEY");
    }
    return address;
  }

  /** This address or, if it ends like a directory, that of the named blob in it. */
  public BlobAddress orWithin(String name) {
    return key.isEmpty() || key.endsWith("/") ? new BlobAddress(bucket, key + name) : this;
  }

  /** Whether a copy goes to a bucket. Exactly one side must name blobs. */
  public static boolean isUpload(String source, String destination) {
    if (isMarked(destination) == isMarked(source)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "exactly one of SRC and DST must start with 'trivet:', got '%s' and '%s'"
              .formatted(source, destination));
    }
    return isMarked(destination);
  }

  /** This address as a prefix that is empty or ends with a slash. */
  public BlobAddress asDirectory() {
    return key.isEmpty() || key.endsWith("/") ? this : new BlobAddress(bucket, key + "/");
  }

  /** A version of this blob; the current one if the id is empty. */
  public ObjectName version(String id) {
    return ObjectName.newBuilder().setBucket(bucket).setKey(key).setVersionId(id).build();
  }

  /** What follows the key's last slash. */
  public String lastName() {
    return key.substring(key.lastIndexOf('/') + 1);
  }

  @Override
  public String toString() {
    return MARK + bucket + "/" + key;
  }
}
