package dev.trivet.api.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.trivet.api.edge.RequestMemory;
import dev.trivet.errors.ErrorCode;
import org.jspecify.annotations.Nullable;

/** Decoders of JSON bodies. */
final class JsonRequests {
  /** The parser holds up to six copies of a text at once, and two of its tree. */
  private static final int PARSER_BYTES_PER_BYTE = 6;

  private static final int PARSER_BYTES_PER_VALUE = 350;
  private static final int MESSAGE_BYTES_PER_VALUE = 64;

  private JsonRequests() {}

  /** A request, and the heap that it takes. */
  private record Parsed(Message request, long bytes) {
    static Parsed of(ByteString json, Message prototype) {
      if (!json.isValidUtf8()) {
        throw ErrorCode.INVALID_ARGUMENT.exception("invalid JSON request: it is not UTF-8 text");
      }
      long values = JsonCount.values(json);
      long size = json.size();
      return new Parsed(
          RequestMemory.PROCESS.parse(
              size * PARSER_BYTES_PER_BYTE + values * PARSER_BYTES_PER_VALUE,
              () -> JsonText.parse(json.toStringUtf8(), prototype)),
          size + values * MESSAGE_BYTES_PER_VALUE);
    }
  }

  /** A body that is one request. */
  static final class Single implements RequestDecoder<Message> {
    private final Message prototype;
    private ByteString body = ByteString.EMPTY;
    private long requestBytes;

    Single(Message prototype) {
      this.prototype = prototype;
    }

    @Override
    public void add(ByteString piece) {
      body = piece;
    }

    @Override
    public Message next() {
      ByteString json = body;
      body = ByteString.EMPTY;
      Parsed parsed = Parsed.of(json, prototype);
      requestBytes = parsed.bytes();
      return parsed.request();
    }

    @Override
    public long heldBytes() {
      return requestBytes;
    }
  }

  /** A body with one JSON object for each request. */
  static final class Sequence implements RequestDecoder<Message> {
    private final Message prototype;
    private final JsonValues values = new JsonValues();
    private long requestBytes;

    Sequence(Message prototype) {
      this.prototype = prototype;
    }

    @Override
    public void add(ByteString piece) {
      values.add(piece);
    }

    @Override
    public @Nullable Message next() {
      ByteString value = values.next();
      Parsed parsed = value == null ? null : Parsed.of(value, prototype);
      requestBytes = parsed == null ? 0 : parsed.bytes();
      return parsed == null ? null : parsed.request();
    }

    @Override
    public long heldBytes() {
      return values.heldBytes() + requestBytes;
    }

    @Override
    public void requireNothingLeft() {
      values.requireNothingLeft();
    }
  }
}
