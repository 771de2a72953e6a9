package dev.trivet.cli.auth;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.accesskeys.ImportAccessKeyRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The named values of a file that may be parts of an access key. An id belongs with the secret key
 * whose name begins alike in the same section, so an application's other secrets are left alone.
 */
final class KeyFields {
  // These match a name in lower case and without punctuation.
  private static final Pattern ID =
      Pattern.compile(
          "(.*?)accesskey(?:id)?|(minioroot(?=user)|(?:s3|aws|)(?=keyid))(?:user|keyid)");
  private static final Pattern SECRET =
      Pattern.compile("(.*?)(?:secret(?:access)?key|accesskeysecret)|(minioroot)password");
  private static final Pattern TOKEN = Pattern.compile(".*se(ssion|curity)token");

  /**
   * A value.
   *
   * @param doubt why its program may read it differently; empty if it is literal
   */
  record Value(String text, String doubt) {}

  private record Field(int section, String prefix, Value value) {
    boolean belongsWith(Field other) {
      return section == other.section && prefix.equals(other.prefix);
    }
  }

  private final List<Field> ids = new ArrayList<>();
  private final List<Field> secrets = new ArrayList<>();
  private boolean hasNames;

  static boolean namesSecret(String name) {
    return SECRET.matcher(normalized(name)).matches();
  }

  /** Ignores an unknown name. A section is a profile, a JSON object or a row of a table. */
  void add(int section, String name, Value value) {
    String field = normalized(name);
    if (TOKEN.matcher(field).matches() && !value.text().isEmpty()) {
      throw invalid("holds temporary credentials, which cannot be imported");
    }
    boolean isSecret = namesSecret(name);
    Matcher known = (isSecret ? SECRET : ID).matcher(field);
    if (known.matches()) {
      hasNames = true;
      if (!value.text().isEmpty()) {
        String prefix = Objects.requireNonNullElse(known.group(1), known.group(2));
        (isSecret ? secrets : ids).add(new Field(section, prefix, value));
      }
    }
  }

  /** Whether any name was that of an id or a secret key. */
  boolean hasNames() {
    return hasNames;
  }

  /** The one key that the fields describe, or INVALID_ARGUMENT. */
  ImportAccessKeyRequest.Builder key() {
    List<Field> paired =
        secrets.stream().filter(secret -> ids.stream().anyMatch(secret::belongsWith)).toList();
    if (distinct(ids) > 1 || distinct(paired) > 1) {
      throw invalid("holds several keys; import one at a time, from a file with only its lines");
    }
    if (paired.isEmpty()) {
      throw incomplete(
          ids.isEmpty() ? "has no access key id" : "has no secret key that belongs to its id");
    }
    requireLiteral("id", ids.getFirst().value());
    requireLiteral("secret key", paired.getFirst().value());
    return KeyChecks.checked(ids.getFirst().value().text(), paired.getFirst().value().text());
  }

  private static void requireLiteral(String what, Value value) {
    KeyChecks.requireNoPlaceholder(what, value.text());
    if (!value.doubt().isEmpty()) {
      throw invalid(
          "is ambiguous, because its %s %s; give the exact values as {\"accessKey\": \"...\", \"secretKey\": \"...\"}"
              .formatted(what, value.doubt()));
    }
  }

  private static long distinct(List<Field> fields) {
    return fields.stream().map(field -> field.value().text()).distinct().count();
  }

  private static String normalized(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
  }

  /** An error that also says which input would be understood. */
  static TrivetException incomplete(String problem) {
    return invalid(
        problem + "; give the lines AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=...");
  }

  /** The problem must quote nothing of the input. */
  static TrivetException invalid(String problem) {
    return ErrorCode.INVALID_ARGUMENT.exception("the input with the access key " + problem);
  }
}
