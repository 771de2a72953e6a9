package dev.trivet.docker.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A mutable JSON value. Docker leaves out empty fields or sends null, so a path that leads nowhere
 * reads as empty. Fields that this program does not know survive a read, change and write.
 */
public record Json(JsonElement element) {
  public static Json parse(String text) {
    return new Json(JsonParser.parseString(text));
  }

  public static Json object() {
    return new Json(new JsonObject());
  }

  /** Converts strings, numbers, booleans, and maps and lists of them. */
  public static Json of(@Nullable Object value) {
    return new Json(convert(value));
  }

  private static JsonElement convert(@Nullable Object value) {
    return switch (value) {
      case null -> JsonNull.INSTANCE;
      case Json json -> json.element;
      case Number number -> new JsonPrimitive(number);
      case Boolean flag -> new JsonPrimitive(flag);
      case Map<?, ?> map -> {
        JsonObject object = new JsonObject();
        map.forEach((key, item) -> object.add(String.valueOf(key), convert(item)));
        yield object;
      }
      case Collection<?> items -> {
        JsonArray array = new JsonArray();
        items.forEach(item -> array.add(convert(item)));
        yield array;
      }
      default -> new JsonPrimitive(value.toString());
    };
  }

  public Json at(String... path) {
    JsonElement found = element;
    for (String key : path) {
      found =
          found instanceof JsonObject object && object.has(key)
              ? object.get(key)
              : JsonNull.INSTANCE;
    }
    return new Json(found);
  }

  public boolean has(String... path) {
    return !at(path).element.isJsonNull();
  }

  public String text(String... path) {
    return at(path).element instanceof JsonPrimitive value ? value.getAsString() : "";
  }

  public long number(String... path) {
    return at(path).element instanceof JsonPrimitive value ? value.getAsLong() : 0;
  }

  public boolean flag(String... path) {
    return at(path).element instanceof JsonPrimitive value && value.getAsBoolean();
  }

  public List<Json> list(String... path) {
    return at(path).element instanceof JsonArray array
        ? array.asList().stream().map(Json::new).toList()
        : List.of();
  }

  public List<String> texts(String... path) {
    return list(path).stream().map(item -> item.text()).toList();
  }

  /** An object's fields, sorted by name. */
  public Map<String, Json> fields(String... path) {
    Map<String, Json> fields = new TreeMap<>();
    if (at(path).element instanceof JsonObject object) {
      object.asMap().forEach((key, value) -> fields.put(key, new Json(value)));
    }
    return fields;
  }

  /** An object's fields as text, sorted by name. */
  public Map<String, String> textFields(String... path) {
    Map<String, String> texts = new TreeMap<>();
    fields(path).forEach((name, value) -> texts.put(name, value.text()));
    return texts;
  }

  /** Sets a field of this object, and returns this object. */
  public Json put(String key, Object value) {
    element.getAsJsonObject().add(key, convert(value));
    return this;
  }

  public void remove(String key) {
    element.getAsJsonObject().remove(key);
  }

  /** Returns the object at the path, which is created if it is missing. */
  public Json child(String... path) {
    Json found = this;
    for (String key : path) {
      found = (found.has(key) ? found : found.put(key, object())).at(key);
    }
    return found;
  }

  public Json copy() {
    return new Json(element.deepCopy());
  }

  @Override
  public String toString() {
    return element.toString();
  }
}
