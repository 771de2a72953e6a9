package dev.trivet.api.edge;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Estimates, without building it, how much more heap a parsed message takes than its bytes do. The
 * library limits only a message's size and depth. Yet two bytes can become an object, and four an
 * unknown field with its tree node and lists.
 */
public final class ProtobufOverhead {
  /**
   * The maximum nesting depth of a request. Peer messages, log entries and stored responses wrap it
   * in a few more levels, and many parsers have a limit of 100.
   */
  public static final int MAX_DEPTH = 80;

  /** Twice the overhead of a transaction with the most operations that a node can allow. */
  static final int MAX_BYTES = 24 << 20;

  /** A message up to this size is not examined. */
  private static final int SMALL_BYTES = 512;

  private static final int OBJECT_BYTES = 40;
  private static final int FIELD_BYTES = 8;
  private static final int LIST_ELEMENT_BYTES = 16;
  private static final int UNKNOWN_FIELD_BYTES = 400;

  private final CodedInputStream in;
  private long bytes;

  private ProtobufOverhead(CodedInputStream in) {
    this.in = in;
  }

  /**
   * The overhead of one message, in bytes.
   *
   * @param size the message's length
   * @param input is called only if the message is not small
   * @throws TrivetException REQUEST_TOO_LARGE for too many fields; UNREADABLE_REQUEST
   */
  public static int of(Descriptor type, int size, Supplier<CodedInputStream> input) {
    if (size <= SMALL_BYTES) {
      return 0;
    }
    ProtobufOverhead overhead = new ProtobufOverhead(input.get());
    try {
      overhead.addFields(type, 0);
    } catch (IOException e) {
      throw unreadable(e);
    }
    return (int) overhead.bytes;
  }

  /** The error for a request that the library's parser has rejected. */
  public static TrivetException unreadable(IOException cause) {
    return ErrorCode.UNREADABLE_REQUEST.exception(
        ErrorCode.UNREADABLE_REQUEST.text() + ": " + cause.getMessage(), cause);
  }

  /**
   * Reads to the end of a message or group.
   *
   * @param type null for an unknown group
   */
  private void addFields(@Nullable Descriptor type, int depth) throws IOException {
    if (depth > MAX_DEPTH) {
      throw new IOException("it has too many levels of nesting");
    }
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int wireType = WireFormat.getTagWireType(tag);
      if (wireType == WireFormat.WIRETYPE_END_GROUP) {
        if (type != null) {
          throw new IOException("a group ends that has not begun");
        }
        return;
      }
      FieldDescriptor field =
          type == null ? null : type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      if (field != null && field.getLiteType().getWireType() == wireType) {
        addKnown(field, tag, depth);
      } else if (field != null
          && field.isPackable()
          && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        addPacked(field);
      } else {
        addUnknown(tag, depth);
      }
    }
  }

  private void addKnown(FieldDescriptor field, int tag, int depth) throws IOException {
    add(field.isRepeated() ? LIST_ELEMENT_BYTES : 0);
    if (field.getType() == FieldDescriptor.Type.MESSAGE) {
      add(OBJECT_BYTES + (long) FIELD_BYTES * field.getMessageType().getFieldCount());
      int outerLimit = in.pushLimit(in.readRawVarint32());
      addFields(field.getMessageType(), depth + 1);
      in.popLimit(outerLimit);
    } else {
      add(
          WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED
              ? OBJECT_BYTES
              : 0);
      skip(tag);
    }
  }

  private void addPacked(FieldDescriptor field) throws IOException {
    int length = in.readRawVarint32();
    in.skipRawBytes(length);
    boolean isVarint = field.getLiteType().getWireType() == WireFormat.WIRETYPE_VARINT;
    add(isVarint ? (long) length * LIST_ELEMENT_BYTES : length);
  }

  private void addUnknown(int tag, int depth) throws IOException {
    add(UNKNOWN_FIELD_BYTES);
    if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_START_GROUP) {
      addFields(null, depth + 1);
    } else {
      skip(tag);
    }
  }

  /** The library rejects some overlong numbers when it skips them, but not when it reads them. */
  private void skip(int tag) throws IOException {
    if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_VARINT) {
      var _ = in.readRawVarint64();
    } else {
      in.skipField(tag);
    }
  }

  private void add(long more) {
    bytes += more;
    if (bytes > MAX_BYTES) {
      throw ErrorCode.REQUEST_TOO_LARGE.exception("the request has too many fields");
    }
  }
}
