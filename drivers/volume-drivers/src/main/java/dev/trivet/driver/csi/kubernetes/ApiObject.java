package dev.trivet.driver.csi.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A Kubernetes object or a part of one. As in the API, a missing field reads as empty. */
public record ApiObject(JsonObject json) {
  /**
   * Reads an object.
   *
   * @throws ApiException unless the text is a JSON object
   */
  public static ApiObject parse(String text) {
    try {
      return new ApiObject(JsonParser.parseString(text).getAsJsonObject());
    } catch (JsonParseException | IllegalStateException e) {
      throw new ApiException(0, "the response of the Kubernetes API is not a JSON object", e);
    }
  }

  public String name() {
    return text("metadata", "name");
  }

  public String namespace() {
    return text("metadata", "namespace");
  }

  public String uid() {
    return text("metadata", "uid");
  }

  public String resourceVersion() {
    return text("metadata", "resourceVersion");
  }

  /** Whether its deletion was requested. */
  public boolean isDeleted() {
    return has("metadata", "deletionTimestamp");
  }

  public String annotation(String key) {
    return text("metadata", "annotations", key);
  }

  public List<String> finalizers() {
    return texts("metadata", "finalizers");
  }

  public boolean has(String... path) {
    return !at(path).isJsonNull();
  }

  /** A string, number or boolean. */
  public String text(String... path) {
    return at(path) instanceof JsonPrimitive value ? value.getAsString() : "";
  }

  public ApiObject object(String... path) {
    return new ApiObject(at(path) instanceof JsonObject value ? value : new JsonObject());
  }

  public List<ApiObject> objects(String... path) {
    return elements(path).stream().map(each -> new ApiObject(each.getAsJsonObject())).toList();
  }

  public List<String> texts(String... path) {
    return elements(path).stream().map(JsonElement::getAsString).toList();
  }

  public Map<String, String> textMap(String... path) {
    ApiObject map = object(path);
    return map.json.keySet().stream().collect(Collectors.toMap(key -> key, map::text));
  }

  private List<JsonElement> elements(String... path) {
    return at(path) instanceof JsonArray array ? array.asList() : List.of();
  }

  private JsonElement at(String... path) {
    JsonElement value = json;
    for (String field : path) {
      value =
          value instanceof JsonObject parent && parent.has(field)
              ? parent.get(field)
              : JsonNull.INSTANCE;
    }
    return value;
  }
}
