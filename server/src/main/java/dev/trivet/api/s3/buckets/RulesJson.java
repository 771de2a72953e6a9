package dev.trivet.api.s3.buckets;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import dev.trivet.api.s3.errors.S3Exception;
import dev.trivet.api.s3.xml.XmlElement;
import dev.trivet.common.JsonErrors;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.BucketConfig;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * CORS and lifecycle rules in the JSON of the AWS CLI. That is S3's XML with an array, whose name
 * ends in an s, for each repeated element, so the rules are checked as those of an S3 request.
 */
public final class RulesJson {
  private static final int MAX_CHARS = 256 << 10;
  private static final Set<String> REPEATED =
      Set.of("Rule", "CORSRule", "AllowedOrigin", "AllowedMethod", "AllowedHeader", "ExposeHeader");
  private static final String NUMBER =
      ".*(Days|Seconds|Than|NoncurrentVersions)|DaysAfterInitiation";
  private static final String LIFECYCLE = "LifecycleConfiguration";

  private RulesJson() {}

  /** Throws INVALID_ARGUMENT unless S3 would accept the rules. */
  public static BucketConfig read(String json, boolean isCors) {
    if (json.length() > MAX_CHARS) {
      throw invalid("they have more than " + MAX_CHARS + " characters");
    }
    try (JsonReader reader = new JsonReader(new StringReader(json))) {
      reader.setStrictness(Strictness.STRICT);
      XmlElement root = element(isCors ? CorsRule.ROOT : LIFECYCLE, reader);
      // In the strict mode, this fails if any text follows.
      var _ = reader.peek();
      return isCors
          ? BucketConfig.newBuilder().setDocument(CorsRule.write(CorsRule.read(root))).build()
          : LifecycleXml.read(root);
    } catch (IOException e) {
      throw invalid("they are not valid JSON" + JsonErrors.positionOf(e));
    } catch (S3Exception e) {
      throw invalid(String.valueOf(e.getMessage()).replace(XmlElement.MALFORMED, ""));
    }
  }

  public static String write(BucketConfig config, boolean isCors) {
    ByteString xml = isCors ? config.getDocument() : LifecycleXml.write(config).finish();
    XmlElement root = XmlElement.parse(xml.toByteArray(), CorsRule.ROOT, LIFECYCLE);
    return new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create().toJson(json(root));
  }

  private static XmlElement element(String name, JsonReader reader) throws IOException {
    // A filter without children, or a prefix without text, would select every object.
    boolean isObject = reader.peek() == JsonToken.BEGIN_OBJECT;
    if (isObject ? name.equals("Prefix") : name.equals("Filter") || name.equals("And")) {
      throw invalid(name + (isObject ? " must be a string" : " must be an object"));
    }
    return switch (reader.peek()) {
      case BEGIN_OBJECT -> new XmlElement(name, "", children(reader));
      case STRING, NUMBER -> new XmlElement(name, reader.nextString(), List.of());
      case BOOLEAN -> new XmlElement(name, Boolean.toString(reader.nextBoolean()), List.of());
      default -> throw invalid(name + " cannot be null or an array");
    };
  }

  private static List<XmlElement> children(JsonReader reader) throws IOException {
    List<XmlElement> children = new ArrayList<>();
    reader.beginObject();
    while (reader.hasNext()) {
      String name = reader.nextName();
      if (reader.peek() == JsonToken.BEGIN_ARRAY && name.endsWith("s")) {
        reader.beginArray();
        while (reader.hasNext()) {
          children.add(element(name.substring(0, name.length() - 1), reader));
        }
        reader.endArray();
      } else {
        children.add(element(name, reader));
      }
    }
    reader.endObject();
    return children;
  }

  private static JsonElement json(XmlElement element) {
    if (element.children().isEmpty()) {
      if (element.name().equals("ExpiredObjectDeleteMarker")) {
        return new JsonPrimitive(element.asBoolean());
      }
      return element.name().matches(NUMBER)
          ? new JsonPrimitive(element.asLong())
          : new JsonPrimitive(element.text());
    }
    JsonObject object = new JsonObject();
    for (XmlElement child : element.children()) {
      boolean isTagOfMany = child.name().equals("Tag") && element.name().equals("And");
      if (REPEATED.contains(child.name()) || isTagOfMany) {
        object
            .asMap()
            .computeIfAbsent(child.name() + "s", _ -> new JsonArray())
            .getAsJsonArray()
            .add(json(child));
      } else {
        object.add(child.name(), json(child));
      }
    }
    return object;
  }

  private static TrivetException invalid(String reason) {
    return ErrorCode.INVALID_ARGUMENT.exception("the rules cannot be used: " + reason);
  }
}
