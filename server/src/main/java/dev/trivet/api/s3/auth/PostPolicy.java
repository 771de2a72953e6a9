package dev.trivet.api.s3.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.trivet.common.JsonErrors;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The signed policy of a browser upload: an expiry time and a condition for each form field.
 *
 * <p>Source: Amazon S3 API Reference, "POST Policy".
 */
final class PostPolicy {
  private static final Set<String> EXEMPT_FIELDS = Set.of("policy", "x-amz-signature", "file");

  private record Match(String field, String value, boolean isPrefix) {
    boolean accepts(String actual) {
      if (isPrefix && field.equals("content-type")) {
        // A browser takes the last type of a list, so every one must match.
        return Arrays.stream(actual.split(",", -1)).allMatch(t -> t.trim().startsWith(value));
      }
      return isPrefix ? actual.startsWith(value) : actual.equals(value);
    }
  }

  private final Instant expiration;
  private final List<Match> matches = new ArrayList<>();
  private long minBytes;
  private long maxBytes = Long.MAX_VALUE;

  private PostPolicy(Instant expiration) {
    this.expiration = expiration;
  }

  static PostPolicy parse(String base64) {
    try {
      String json = new String(Base64.getMimeDecoder().decode(base64), UTF_8);
      if (!(JsonParser.parseString(json) instanceof JsonObject document)
          || !(document.get("conditions") instanceof JsonArray conditions)) {
        throw invalid("it needs a list of conditions");
      }
      PostPolicy policy = new PostPolicy(Instant.parse(text(document.get("expiration"))));
      conditions.forEach(policy::add);
      return policy;
    } catch (DateTimeParseException e) {
      throw invalid("the expiration must be like 2026-01-31T23:59:59Z");
    } catch (JsonParseException e) {
      throw invalid("it is not valid JSON" + JsonErrors.positionOf(e));
    } catch (IllegalArgumentException e) {
      throw invalid("it must be JSON in Base64");
    }
  }

  private void add(JsonElement condition) {
    if (condition instanceof JsonObject exact && !exact.isEmpty()) {
      exact.asMap().forEach((field, value) -> addMatch(field, text(value), false));
      return;
    }
    if (!(condition instanceof JsonArray list) || list.size() != 3) {
      throw invalid("a condition is an object or a list of three values");
    }
    String operator = text(list.get(0)).toLowerCase(Locale.ROOT);
    String first = text(list.get(1));
    String second = text(list.get(2));
    if (operator.equals("content-length-range")) {
      minBytes = Math.max(minBytes, size(first));
      maxBytes = Math.min(maxBytes, size(second));
    } else if ((operator.equals("eq") || operator.equals("starts-with")) && first.startsWith("$")) {
      addMatch(first.substring(1), second, operator.equals("starts-with"));
    } else {
      throw invalid("a condition is eq or starts-with on a $field, or content-length-range");
    }
  }

  private void addMatch(String field, String value, boolean isPrefix) {
    matches.add(new Match(field.toLowerCase(Locale.ROOT), value, isPrefix));
  }

  /** Checks that every condition holds, and that every field has a condition. */
  PostGrant grant(Identity identity, String bucket, Map<String, String> form, Instant now) {
    if (now.isAfter(expiration)) {
      throw S3AuthException.accessDenied("The form's policy expired at " + expiration + ".");
    }
    Map<String, String> fields = new HashMap<>(form);
    fields.put("bucket", bucket);
    for (Match match : matches) {
      if (!match.accepts(fields.getOrDefault(match.field(), ""))) {
        throw S3AuthException.accessDenied(
            "The field " + match.field() + " does not satisfy the form's policy.");
      }
    }
    matches.forEach(match -> fields.remove(match.field()));
    for (String field : fields.keySet()) {
      if (!EXEMPT_FIELDS.contains(field) && !field.startsWith("x-ignore-")) {
        throw S3AuthException.accessDenied(
            "The form's policy has no condition for the field " + field + ".");
      }
    }
    return new PostGrant(identity, minBytes, maxBytes);
  }

  private static String text(@Nullable JsonElement element) {
    if (element == null || !element.isJsonPrimitive()) {
      throw invalid("the expiration and the values of conditions must be strings or numbers");
    }
    return element.getAsString();
  }

  private static long size(String text) {
    if (!text.matches("[0-9]{1,18}")) {
      throw invalid("content-length-range needs two numbers of bytes");
    }
    return Long.parseLong(text);
  }

  private static S3AuthException invalid(String reason) {
    return S3AuthException.badRequest("InvalidPolicyDocument", "Invalid policy: " + reason + ".");
  }
}
