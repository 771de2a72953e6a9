package dev.trivet.driver.csi.kubernetes;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.trivet.docker.http.Json;
import java.util.List;
import java.util.Map;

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
    return at(path).has();
  }

  /** A string, number or boolean. */
  public String text(String... path) {
    return at(path).text();
  }

  public ApiObject object(String... path) {
    return of(at(path));
  }

  public List<ApiObject> objects(String... path) {
    return at(path).list().stream().map(ApiObject::of).toList();
  }

  public List<String> texts(String... path) {
    return at(path).texts();
  }

  public Map<String, String> textMap(String... path) {
    return at(path).textFields();
  }

  private Json at(String... path) {
    return new Json(json).at(path);
  }

  private static ApiObject of(Json value) {
    return new ApiObject(value.element() instanceof JsonObject object ? object : new JsonObject());
  }
}
