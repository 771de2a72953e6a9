package dev.trivet.api.s3.policy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.trivet.common.JsonErrors;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns the JSON of one bucket's policy into statements. */
final class PolicyParser {
  private static final String RESOURCE_ARN = "arn:aws:s3:::";
  private static final Pattern USER_ARN = Pattern.compile("arn:aws:iam::[^:]*:user/(.+)");
  private static final Set<String> VERSIONS = Set.of("2012-10-17", "2008-10-17");
  private static final Set<String> POLICY_ELEMENTS = Set.of("Version", "Id", "Statement");
  private static final Set<String> STATEMENT_ELEMENTS =
      Set.of(
          "Sid",
          "Effect",
          "Principal",
          "Action",
          "NotAction",
          "Resource",
          "NotResource",
          "Condition");
  private static final int MAX_DEPTH = 8;

  private final String bucket;

  PolicyParser(String bucket) {
    this.bucket = bucket;
  }

  List<Statement> parse(String json) {
    if (json.getBytes(UTF_8).length > BucketPolicy.MAX_BYTES) {
      throw new MalformedPolicyException(
          "A policy has at most " + BucketPolicy.MAX_BYTES + " bytes.");
    }
    JsonObject policy = object(readDocument(json), "A policy");
    requireOnly(policy, POLICY_ELEMENTS);
    if (policy.has("Version") && !VERSIONS.containsAll(strings(policy, "Version"))) {
      throw new MalformedPolicyException("Version must be 2012-10-17.");
    }
    return list(policy, "Statement").stream().map(this::statement).toList();
  }

  private Statement statement(JsonElement element) {
    JsonObject statement = object(element, "A statement");
    requireOnly(statement, STATEMENT_ELEMENTS);
    List<String> effect = strings(statement, "Effect");
    if (!effect.equals(List.of("Allow")) && !effect.equals(List.of("Deny"))) {
      throw new MalformedPolicyException("Effect must be Allow or Deny.");
    }
    boolean isForEveryone = false;
    Set<String> users = new HashSet<>();
    for (String principal : principals(statement)) {
      if (principal.equals("*")) {
        isForEveryone = true;
      } else {
        users.add(user(principal));
      }
    }
    String resourceElement = oneOf(statement, "Resource", "NotResource");
    return new Statement(
        effect.contains("Deny"),
        isForEveryone,
        users,
        actions(statement),
        strings(statement, resourceElement).stream().map(this::resource).toList(),
        resourceElement.equals("NotResource"),
        conditions(statement));
  }

  private static List<String> principals(JsonObject statement) {
    if (statement.get("Principal") instanceof JsonObject principal) {
      requireOnly(principal, Set.of("AWS"));
      return strings(principal, "AWS");
    }
    return strings(statement, "Principal");
  }

  private static String user(String principal) {
    Matcher arn = USER_ARN.matcher(principal);
    String user = arn.matches() ? arn.group(1) : principal;
    if (user.isEmpty() || user.startsWith("arn:") || user.contains("*")) {
      throw new MalformedPolicyException(
          "The principal '" + principal + "' must be *, a user name or arn:aws:iam:::user/NAME.");
    }
    return user;
  }

  private static Set<S3Action> actions(JsonObject statement) {
    String element = oneOf(statement, "Action", "NotAction");
    EnumSet<S3Action> actions = EnumSet.noneOf(S3Action.class);
    for (String name : strings(statement, element)) {
      Template pattern = Template.parse(name.toLowerCase(Locale.ROOT), true);
      List<S3Action> matching =
          Arrays.stream(S3Action.values())
              .filter(action -> pattern.matches(action.policyName().toLowerCase(Locale.ROOT), ""))
              .toList();
      if (matching.isEmpty()) {
        throw new MalformedPolicyException("The action " + name + " is not supported.");
      }
      actions.addAll(matching);
    }
    return element.equals("Action") ? actions : EnumSet.complementOf(actions);
  }

  private Template resource(String arn) {
    if (arn.equals("*")) {
      return Template.parse(arn, true);
    }
    String path = arn.startsWith(RESOURCE_ARN) ? arn.substring(RESOURCE_ARN.length()) : "";
    if (!Template.parse(path.split("/", 2)[0], true).matches(bucket, "")) {
      throw new MalformedPolicyException(
          "The resource '%s' must be %s%s or lie within it.".formatted(arn, RESOURCE_ARN, bucket));
    }
    return Template.parse(path, true);
  }

  private static List<Condition> conditions(JsonObject statement) {
    List<Condition> conditions = new ArrayList<>();
    if (statement.has("Condition")) {
      for (Map.Entry<String, JsonElement> block :
          object(statement.get("Condition"), "Condition").entrySet()) {
        JsonObject keys = object(block.getValue(), block.getKey());
        for (String key : keys.keySet()) {
          conditions.add(Condition.parse(block.getKey(), key, strings(keys, key)));
        }
      }
    }
    return conditions;
  }

  private static String oneOf(JsonObject statement, String first, String second) {
    if (statement.has(first) == statement.has(second)) {
      throw new MalformedPolicyException(
          "A statement needs either " + first + " or " + second + ".");
    }
    return statement.has(first) ? first : second;
  }

  private static void requireOnly(JsonObject object, Set<String> known) {
    for (String name : object.keySet()) {
      if (!known.contains(name)) {
        throw new MalformedPolicyException("The element " + name + " is not supported.");
      }
    }
  }

  private static JsonObject object(JsonElement element, String what) {
    if (element instanceof JsonObject object) {
      return object;
    }
    throw new MalformedPolicyException(what + " must be a JSON object.");
  }

  /** A required element, which is one value or a list of them. */
  private static List<JsonElement> list(JsonObject parent, String name) {
    JsonElement element = parent.get(name);
    if (element == null || (element instanceof JsonArray array && array.isEmpty())) {
      throw new MalformedPolicyException(name + " is missing or empty.");
    }
    return element instanceof JsonArray array ? array.asList() : List.of(element);
  }

  private static List<String> strings(JsonObject parent, String name) {
    List<JsonElement> values = list(parent, name);
    if (!values.stream().allMatch(JsonElement::isJsonPrimitive)) {
      throw new MalformedPolicyException(name + " must be a string or a list of strings.");
    }
    return values.stream().map(JsonElement::getAsString).toList();
  }

  private static JsonElement readDocument(String json) {
    try (JsonReader reader = new JsonReader(new StringReader(json))) {
      reader.setStrictness(Strictness.STRICT);
      reader.setNestingLimit(MAX_DEPTH);
      JsonElement document = read(reader);
      if (reader.peek() != JsonToken.END_DOCUMENT) {
        throw new IOException("text follows the document");
      }
      return document;
    } catch (IOException e) {
      throw new MalformedPolicyException(
          "The policy is not valid JSON" + JsonErrors.positionOf(e) + ".");
    }
  }

  /** Unlike Gson's tree parser, rejects a repeated name: dropping one could drop a restriction. */
  private static JsonElement read(JsonReader reader) throws IOException {
    return switch (reader.peek()) {
      case BEGIN_OBJECT -> {
        JsonObject object = new JsonObject();
        reader.beginObject();
        while (reader.hasNext()) {
          String name = reader.nextName();
          if (object.has(name)) {
            throw new MalformedPolicyException("The element " + name + " appears twice.");
          }
          object.add(name, read(reader));
        }
        reader.endObject();
        yield object;
      }
      case BEGIN_ARRAY -> {
        JsonArray array = new JsonArray();
        reader.beginArray();
        while (reader.hasNext()) {
          array.add(read(reader));
        }
        reader.endArray();
        yield array;
      }
      case BOOLEAN -> new JsonPrimitive(reader.nextBoolean());
      case STRING, NUMBER -> new JsonPrimitive(reader.nextString());
      default -> throw new MalformedPolicyException("A policy may not contain null.");
    };
  }
}
