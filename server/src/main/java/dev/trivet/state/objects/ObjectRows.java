package dev.trivet.state.objects;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.log.BucketRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * How buckets and objects are laid out as rows. An object's key is its bucket's name, a zero byte
 * (which no bucket name has) and its own name in UTF-8, so that a bucket's objects are adjacent, in
 * the order of their names' bytes.
 *
 * <p>Versions and uploads have a number after the name. There, a zero byte in the name is written
 * as 00 FF and the name ends with 00 00, which keeps that order.
 */
final class ObjectRows {
  private ObjectRows() {}

  static byte[] bucketKey(String bucket) {
    return bucket.getBytes(UTF_8);
  }

  static byte[] objectKey(String bucket, String key) {
    return (bucket + '\0' + key).getBytes(UTF_8);
  }

  static String bucketIn(byte[] key) {
    int end = 0;
    while (key[end] != 0) {
      end++;
    }
    return new String(key, 0, end, UTF_8);
  }

  static String nameIn(byte[] objectKey, String bucket) {
    int start = bucketKey(bucket).length + 1;
    return new String(objectKey, start, objectKey.length - start, UTF_8);
  }

  static byte[] objectKey(String bucket, byte[] key) {
    byte[] start = objectKey(bucket, "");
    return ByteBuffer.allocate(start.length + key.length).put(start).put(key).array();
  }

  /** Newer versions come first. */
  static byte[] versionKey(String bucket, String key, long version) {
    return numbered(bucket, key.getBytes(UTF_8), ~version);
  }

  static byte[] uploadKey(String bucket, String key, long id) {
    return numbered(bucket, key.getBytes(UTF_8), id);
  }

  static byte[] numbered(String bucket, byte[] key, long number) {
    byte[] start = escaped(bucket, key);
    return ByteBuffer.allocate(start.length + 10)
        .put(start)
        .putShort((short) 0)
        .putLong(number)
        .array();
  }

  /** Sorts before all numbered rows of this name and after those of smaller names. */
  static byte[] escaped(String bucket, byte[] key) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(objectKey(bucket, ""));
    for (byte b : key) {
      out.write(b);
      if (b == 0) {
        out.write(0xff);
      }
    }
    return out.toByteArray();
  }

  static String nameInNumbered(byte[] row, String bucket) {
    ByteArrayOutputStream name = new ByteArrayOutputStream();
    for (int at = bucketKey(bucket).length + 1; at < row.length - 10; at += row[at] == 0 ? 2 : 1) {
      name.write(row[at]);
    }
    return name.toString(UTF_8);
  }

  /** The kind comes first, so that the buckets with lifecycle rules are adjacent. */
  static byte[] configKey(BucketConfig.Kind kind, String bucket) {
    return ((char) kind.getNumber() + bucket).getBytes(UTF_8);
  }

  static byte[] number(long number) {
    return ByteBuffer.allocate(8).putLong(number).array();
  }

  /** The number in a version id or upload id; 0, which is never given out, if it is malformed. */
  static long parseId(String id) {
    boolean isHex = id.length() == 16 && id.chars().allMatch(HexFormat::isHexDigit);
    return isHex ? Math.max(0, HexFormat.fromHexDigitsToLong(id)) : 0;
  }

  /** The first key after all keys with this prefix. The prefix's first byte must not be 0xff. */
  static byte[] behindPrefix(byte[] prefix) {
    int end = prefix.length;
    while (prefix[end - 1] == (byte) 0xff) {
      end--;
    }
    byte[] behind = Arrays.copyOf(prefix, end);
    behind[end - 1]++;
    return behind;
  }

  /** Writes maps in the order of their keys, because every node must write the same row. */
  static byte[] encode(MessageLite message) {
    byte[] bytes = new byte[message.getSerializedSize()];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.useDeterministicSerialization();
    try {
      message.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  static Manifest manifest(byte[] row) {
    return decode(Manifest.parser(), row);
  }

  static BucketRecord bucket(byte[] row) {
    return decode(BucketRecord.parser(), row);
  }

  static <T> T decode(Parser<T> parser, byte[] row) {
    try {
      return parser.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a row of the object tables cannot be read", e);
    }
  }
}
