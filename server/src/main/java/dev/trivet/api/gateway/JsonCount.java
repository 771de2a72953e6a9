package dev.trivet.api.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.io.InputStreamReader;

/** Counts the values of a JSON text without building its tree, for which Gson has no limit. */
final class JsonCount {
  static final int MAX_VALUES = 100_000;

  /** A text up to this size is not read. */
  private static final int SMALL_BYTES = 512;

  private JsonCount() {}

  /**
   * At least as many values as the parser builds. It uses the same reader, so in a malformed text
   * it stops at the same place.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT above {@link #MAX_VALUES}
   */
  static int values(ByteString json) {
    if (json.size() <= SMALL_BYTES) {
      return json.size();
    }
    int count = 0;
    try (JsonReader reader = new JsonReader(new InputStreamReader(json.newInput(), UTF_8))) {
      reader.setStrictness(Strictness.LENIENT);
      for (JsonToken token = reader.peek();
          token != JsonToken.END_DOCUMENT;
          token = reader.peek()) {
        if (skip(reader, token) && ++count > MAX_VALUES) {
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "invalid JSON request: it has more than " + MAX_VALUES + " values");
        }
      }
    } catch (IOException _) {
      // The parser reports it.
    }
    return count;
  }

  /** Consumes one token, and returns whether it begins a value. */
  private static boolean skip(JsonReader reader, JsonToken token) throws IOException {
    switch (token) {
      case BEGIN_ARRAY -> reader.beginArray();
      case END_ARRAY -> reader.endArray();
      case BEGIN_OBJECT -> reader.beginObject();
      case END_OBJECT -> reader.endObject();
      default -> reader.skipValue();
    }
    return token != JsonToken.NAME && token != JsonToken.END_ARRAY && token != JsonToken.END_OBJECT;
  }
}
