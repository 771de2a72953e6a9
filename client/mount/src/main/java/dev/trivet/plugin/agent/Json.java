package dev.trivet.plugin.agent;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** A value in a response of Docker, which omits empty values or writes them as null. */
record Json(JsonElement value) {
  /** The value at a path of field names. */
  Json at(String... path) {
    JsonElement found = value;
    for (String name : path) {
      found =
          found.isJsonObject()
              ? Objects.requireNonNullElse(found.getAsJsonObject().get(name), JsonNull.INSTANCE)
              : JsonNull.INSTANCE;
    }
    return new Json(found);
  }

  /** Empty if it is missing. */
  String text(String... path) {
    JsonElement found = at(path).value;
    return found.isJsonPrimitive() ? found.getAsString() : "";
  }

  boolean isTrue(String... path) {
    return text(path).equals("true");
  }

  List<Json> list(String... path) {
    JsonElement found = at(path).value;
    return found.isJsonArray()
        ? found.getAsJsonArray().asList().stream().map(Json::new).toList()
        : List.of();
  }

  Map<String, String> texts(String... path) {
    Json found = at(path);
    Map<String, String> texts = new TreeMap<>();
    if (found.value.isJsonObject()) {
      found.value.getAsJsonObject().keySet().forEach(name -> texts.put(name, found.text(name)));
    }
    return texts;
  }
}
