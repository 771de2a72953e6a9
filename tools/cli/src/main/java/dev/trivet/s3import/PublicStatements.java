package dev.trivet.s3import;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** Takes the statements out of a bucket policy that allow something to every caller. */
final class PublicStatements {
  private PublicStatements() {}

  /**
   * Returns the same text if it has no such statement, and an empty one if nothing else is left.
   *
   * @throws IOException if the text is not a policy
   */
  static String remove(String policy) throws IOException {
    JsonObject document;
    try {
      document = JsonParser.parseString(policy).getAsJsonObject();
    } catch (JsonParseException | IllegalStateException e) {
      throw new IOException("it is not a JSON object", e);
    }
    JsonElement given = document.get("Statement");
    List<JsonElement> all =
        given instanceof JsonArray array ? array.asList() : Stream.ofNullable(given).toList();
    JsonArray kept = new JsonArray();
    all.stream().filter(statement -> !isPublic(statement)).forEach(kept::add);
    if (kept.size() == all.size()) {
      return policy;
    }
    document.add("Statement", kept);
    return kept.isEmpty() ? "" : document.toString();
  }

  private static boolean isPublic(JsonElement element) {
    return element instanceof JsonObject statement
        && !String.valueOf(statement.get("Effect")).contains("Deny")
        && String.valueOf(statement.get("Principal")).contains("*");
  }
}
