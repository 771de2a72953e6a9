package dev.trivet.api.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.util.List;

/**
 * Converts messages to and from JSON like etcd's gateway: proto names, 64-bit numbers as strings,
 * and default values omitted. Input may also have lowerCamel names, plain numbers and unknown
 * fields.
 */
final class JsonText {
  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();
  private static final JsonFormat.Parser PARSER = JsonFormat.parser();
  private static final int MAX_REASON_CHARS = 500;

  private JsonText() {}

  /** Prints UTF-8 into chunks, so that a text of 40 MB is built without being copied. */
  static ByteString print(Message message) {
    ByteString.Output bytes = ByteString.newOutput();
    try (Writer text = new OutputStreamWriter(bytes, UTF_8)) {
      PRINTER.appendTo(message, text);
    } catch (IOException e) {
      throw new IllegalStateException("failed to encode an etcd response as JSON", e);
    }
    return bytes.toByteString();
  }

  /**
   * Parses one message. A blank text is the empty message.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the text is not valid JSON for
   *     this message
   */
  @SuppressWarnings("unchecked") // A builder builds what it was made from.
  static <Q extends Message> Q parse(String text, Q form) {
    if (text.isBlank()) {
      return form;
    }
    try {
      return (Q) merge(text, form);
    } catch (InvalidProtocolBufferException _) {
      return (Q) mergeKnown(text, form);
    }
  }

  /**
   * Parses a message without its unknown fields. The parser can ignore them itself, but then also
   * reads an unknown enum name as zero, which would run a different comparison than requested.
   */
  private static Message mergeKnown(String text, Message form) {
    try {
      String known = known(JsonParser.parseString(text), form.getDescriptorForType()).toString();
      return merge(known, form);
    } catch (JsonParseException | InvalidProtocolBufferException e) {
      // The parser quotes the value, which may be the whole request.
      String reason = Ascii.truncate(String.valueOf(e.getMessage()), MAX_REASON_CHARS, "...");
      throw ErrorCode.INVALID_ARGUMENT.exception("invalid JSON request: " + reason);
    }
  }

  private static Message merge(String text, Message form) throws InvalidProtocolBufferException {
    Message.Builder builder = form.newBuilderForType();
    PARSER.merge(text, builder);
    return builder.build();
  }

  /** Removes the line breaks that many tools put into base64, and that Go ignores. */
  private static JsonElement unbroken(JsonElement base64) {
    return base64 instanceof JsonPrimitive text && text.isString()
        ? new JsonPrimitive(text.getAsString().replaceAll("[\r\n]", ""))
        : base64;
  }

  /** Removes the fields that messages of this type do not have, at any depth. */
  private static JsonElement known(JsonElement json, Descriptor type) {
    if (json instanceof JsonArray all) {
      JsonArray left = new JsonArray(all.size());
      all.forEach(each -> left.add(known(each, type)));
      return left;
    }
    if (!(json instanceof JsonObject object)) {
      return json;
    }
    JsonObject left = new JsonObject();
    for (FieldDescriptor field : type.getFields()) {
      for (String name : List.of(field.getName(), field.getJsonName())) {
        JsonElement value = object.get(name);
        if (value != null) {
          left.add(
              name,
              switch (field.getJavaType()) {
                case MESSAGE -> known(value, field.getMessageType());
                case BYTE_STRING -> unbroken(value);
                default -> value;
              });
        }
      }
    }
    return left;
  }
}
