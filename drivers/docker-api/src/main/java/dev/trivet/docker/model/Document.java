package dev.trivet.docker.model;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.trivet.docker.http.Json;
import org.jspecify.annotations.Nullable;

/** The complete JSON of an object, to compare it or to send it back. It is never changed. */
public final class Document {
  private final JsonElement element;

  Document(JsonElement element) {
    this.element = element;
  }

  /** A copy that the caller may change. */
  public Json copy() {
    return new Json(element.deepCopy());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Document document && element.equals(document.element);
  }

  /** Gson's own differs between a parsed number and an equal one that was set. */
  @Override
  public int hashCode() {
    return element instanceof JsonObject object ? object.keySet().hashCode() : 0;
  }

  @Override
  public String toString() {
    return "JSON";
  }
}
