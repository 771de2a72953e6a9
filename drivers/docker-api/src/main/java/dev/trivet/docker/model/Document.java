package dev.trivet.docker.model;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The complete JSON of an object, to read its fields, to compare it or to send it back. It is never
 * changed.
 *
 * <p>Reading checks the types. A field that is null counts as missing. Errors name the field and
 * never its value, which may be a secret.
 */
public final class Document {
  private final JsonElement element;

  /** Such as "service", for errors. */
  private final String kind;

  /** From the response's root to this object. */
  private final List<String> location;

  private Document(JsonElement element, String kind, List<String> location) {
    this.element = element;
    this.kind = kind;
    this.location = location;
  }

  static Document of(String kind, Json json) {
    return new Document(json.element(), kind, List.of());
  }

  boolean has(String... path) {
    return !find(path).isJsonNull();
  }

  Document object(String... path) {
    require(path);
    return objectOrEmpty(path);
  }

  Document objectOrEmpty(String... path) {
    JsonElement found = find(path);
    if (!found.isJsonNull() && !found.isJsonObject()) {
      throw invalid("an object", path);
    }
    return new Document(found, kind, locate(path));
  }

  /** The field must be there, but may be empty. */
  String text(String... path) {
    if (require(path) instanceof JsonPrimitive value) {
      return value.getAsString();
    }
    throw invalid("text", path);
  }

  String textOrEmpty(String... path) {
    return has(path) ? text(path) : "";
  }

  long number(String... path) {
    if (require(path) instanceof JsonPrimitive value && value.isNumber()) {
      return value.getAsLong();
    }
    throw invalid("a number", path);
  }

  long numberOrZero(String... path) {
    return has(path) ? number(path) : 0;
  }

  boolean flag(String... path) {
    if (require(path) instanceof JsonPrimitive value && value.isBoolean()) {
      return value.getAsBoolean();
    }
    throw invalid("true or false", path);
  }

  boolean flagOrFalse(String... path) {
    return has(path) && flag(path);
  }

  Instant time(String... path) {
    try {
      return OffsetDateTime.parse(text(path)).toInstant();
    } catch (DateTimeParseException _) {
      throw invalid("a time", path);
    }
  }

  /** Empty if the field is missing. */
  <T> List<T> list(Function<Document, T> parser, String... path) {
    JsonElement found = find(path);
    if (found.isJsonNull()) {
      return List.of();
    }
    if (!(found instanceof JsonArray items)) {
      throw invalid("a list", path);
    }
    List<String> own = locate(path);
    return items.asList().stream()
        .map(item -> parser.apply(new Document(item, kind, own)))
        .toList();
  }

  /** Empty if the field is missing. */
  List<String> texts(String... path) {
    return list(item -> item.text(), path);
  }

  /**
   * Sorted by name, and empty if the field is missing. A value that is a list or an object, as a
   * volume driver may report, is the empty text.
   */
  Map<String, String> textMap(String... path) {
    return Collections.unmodifiableMap(new Json(objectOrEmpty(path).element).textFields());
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

  private JsonElement require(String... path) {
    JsonElement found = find(path);
    if (found.isJsonNull()) {
      throw ErrorCode.DOCKER_FAILED.exception(
          "Docker's %s lacks the field %s".formatted(kind, String.join(".", locate(path))));
    }
    return found;
  }

  private JsonElement find(String... path) {
    JsonElement found = element;
    for (int depth = 0; depth < path.length && !found.isJsonNull(); depth++) {
      if (!(found instanceof JsonObject object)) {
        throw invalid("an object", Arrays.copyOf(path, depth));
      }
      found = Objects.requireNonNullElse(object.get(path[depth]), JsonNull.INSTANCE);
    }
    return found;
  }

  private List<String> locate(String... path) {
    return Stream.concat(location.stream(), Stream.of(path)).toList();
  }

  private TrivetException invalid(String expected, String... path) {
    String field = String.join(".", locate(path));
    return ErrorCode.DOCKER_FAILED.exception(
        "%sDocker's %s is not %s"
            .formatted(field.isEmpty() ? "" : "the field " + field + " of ", kind, expected));
  }
}
