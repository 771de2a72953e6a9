package dev.trivet.cli.auth;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.accesskeys.ImportAccessKeyRequest;
import java.io.IOException;
import java.io.StringReader;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the one access key in a file that a server or tool has saved: by the names of its two
 * values, or else as the file's only two words. Errors never quote the text.
 */
final class CredentialsText {
  // These match a name in lower case and without punctuation.
  private static final Pattern ID =
      Pattern.compile("(aws|minio)?accesskey(id)?|miniorootuser|keyid");
  private static final Pattern SECRET =
      Pattern.compile("(aws|minio)?secret(access)?key|miniorootpassword");
  private static final Pattern TOKEN = Pattern.compile("(aws)?se(ssion|curity)token");

  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          "(?:export |- )?([\\w .-]+?)\\s*[=:]\\s*(?:\"([^\"]*)\"|'([^']*)'|(.*?))(?:\\s+#.*)?");
  private static final CharMatcher SEPARATOR = CharMatcher.anyOf(",;\t");

  /** What shells, Compose and YAML do not take literally. */
  private static final Pattern SYNTAX = Pattern.compile("[$\\\\`\"'\\s]|^[*&!|>]|[,;]$");

  /** A variable, a template, a mask, a description or a reference. Anyone could guess it. */
  private static final Pattern PLACEHOLDER =
      Pattern.compile(
          "(?i)^[$%<(\\[{/].*[})\\]>%]$|^\\$\\w+$|\\*{3}|x{6}|\\.{3}|[\\p{Cf}\\u00A0•●…“”‘’]"
              + "|redacted|^change.?me|^your.*(key|secret|password)|^enc\\[|://|/run/secrets/");

  private final Set<String> ids = new HashSet<>();
  private final Set<String> secrets = new HashSet<>();

  private CredentialsText() {}

  /** Reads a file, or standard input for "-". */
  static ImportAccessKeyRequest.Builder read(String file) {
    try {
      return parse(TextInput.read(file));
    } catch (IOException e) {
      throw invalid("cannot be read: " + FileErrors.reason(e));
    }
  }

  static ImportAccessKeyRequest.Builder parse(String input) {
    String text = input.strip();
    if (Pattern.compile("kind\"?: *\"?Secret").matcher(text).find()) {
      throw incomplete("is a Kubernetes secret, whose values may be in base64");
    }
    List<String> lines = text.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
    CredentialsText found = new CredentialsText();
    if (text.matches("(?s)(\\[\\s*)?\\{.*")) {
      found.addJson(text);
    } else if (lines.stream().anyMatch(line -> line.matches("(\\[\\s*)?\\{\\s*(\".*)?"))) {
      throw invalid("has text before its JSON, such as a comment or a Markdown fence; remove that");
    } else if (!lines.isEmpty()) {
      found.addTable(lines);
      lines.forEach(found::addAssignment);
    }
    return found.ids.isEmpty() && found.secrets.isEmpty() ? unnamed(text) : found.named();
  }

  /** Reads a stream, because a tree would hide repeated names and further documents. */
  private void addJson(String text) {
    try (JsonReader json = new JsonReader(new StringReader(text))) {
      json.setStrictness(Strictness.LENIENT);
      String name = "";
      for (JsonToken token; (token = json.peek()) != JsonToken.END_DOCUMENT; ) {
        switch (token) {
          case BEGIN_OBJECT -> json.beginObject();
          case END_OBJECT -> json.endObject();
          case BEGIN_ARRAY -> json.beginArray();
          case END_ARRAY -> json.endArray();
          case NAME -> name = json.nextName();
          case STRING -> add(name, json.nextString(), /* isLiteral= */ true);
          default -> json.skipValue();
        }
      }
    } catch (IOException _) {
      // The parser's message may quote the input.
      throw invalid("is not valid JSON");
    }
  }

  /** Reads CSV whose first line has the titles. */
  private void addTable(List<String> lines) {
    Splitter columns =
        Splitter.on(CharMatcher.anyOf(SEPARATOR.retainFrom(lines.getFirst())))
            .trimResults(CharMatcher.anyOf(" \""));
    List<String> titles = columns.splitToList(lines.getFirst());
    if (titles.size() < 2 || titles.stream().noneMatch(title -> isNamed(SECRET, title))) {
      return;
    }
    for (String row : lines.subList(1, lines.size())) {
      List<String> cells = columns.splitToList(row);
      if (cells.size() != titles.size()) {
        throw invalid("has a row that does not match its column titles");
      }
      for (int i = 0; i < cells.size(); i++) {
        add(titles.get(i), cells.get(i), /* isLiteral= */ !row.contains("\"\""));
      }
    }
  }

  private void addAssignment(String line) {
    Matcher assignment = ASSIGNMENT.matcher(line);
    if (!assignment.matches()) {
      return;
    }
    // In a list, Compose keeps the quotation marks.
    boolean isListed = line.startsWith("- ");
    for (int form = 2; form <= 4; form++) {
      String value = assignment.group(form);
      if (value != null) {
        add(
            assignment.group(1),
            isListed && form < 4 ? '"' + value : value,
            /* isLiteral= */ false);
      }
    }
  }

  private void add(String name, String value, boolean isLiteral) {
    boolean isId = isNamed(ID, name);
    if (!value.isEmpty() && isNamed(TOKEN, name)) {
      throw invalid("holds temporary credentials, which cannot be imported");
    }
    if (value.isEmpty() || !(isId || isNamed(SECRET, name))) {
      return;
    }
    requireNoPlaceholder(value);
    if (!isLiteral && SYNTAX.matcher(value).find()) {
      throw invalid(
          "is ambiguous, because programs read some characters of a value differently; give the exact values as {\"accessKey\": \"...\", \"secretKey\": \"...\"}");
    }
    (isId ? ids : secrets).add(value);
  }

  private static boolean isNamed(Pattern names, String name) {
    return names.matcher(name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "")).matches();
  }

  private ImportAccessKeyRequest.Builder named() {
    if (ids.size() > 1 || secrets.size() > 1) {
      throw invalid("holds several keys; import one at a time, from a file with only its lines");
    }
    if (ids.isEmpty() || secrets.isEmpty()) {
      throw incomplete(ids.isEmpty() ? "has no access key id" : "has no secret key");
    }
    return key(ids.iterator().next(), secrets.iterator().next());
  }

  /**
   * A secret key in the place of the id would be listed and logged. It is the longer of the two.
   */
  private static ImportAccessKeyRequest.Builder unnamed(String text) {
    List<String> words = Splitter.on(CharMatcher.whitespace()).omitEmptyStrings().splitToList(text);
    words.forEach(CredentialsText::requireNoPlaceholder);
    if (words.size() != 2
        || !words.getFirst().matches("[^:,;=\"']+")
        || words.getLast().matches("[\"'].*|\\w+=[^=].*")) {
      throw incomplete("has neither known names nor just an id and a secret key");
    }
    if (words.getFirst().length() > words.getLast().length()) {
      throw incomplete("may have the secret key before the id");
    }
    return key(words.getFirst(), words.getLast());
  }

  private static ImportAccessKeyRequest.Builder key(String id, String secret) {
    // MinIO's default is known to everyone anyway.
    if (id.equals(secret) && !id.equals("minioadmin")) {
      throw invalid("has the same text as its id and its secret key, but ids are not kept secret");
    }
    return ImportAccessKeyRequest.newBuilder().setAccessKeyId(id).setSecretAccessKey(secret);
  }

  private static void requireNoPlaceholder(String value) {
    if (PLACEHOLDER.matcher(value).find()) {
      throw invalid(
          "has a placeholder, a variable, a masked value or a character from a word processor; give the value itself, which Garage shows with --show-secret and Compose with 'docker compose config'");
    }
  }

  private static TrivetException incomplete(String problem) {
    return invalid(
        problem + "; give the lines AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=...");
  }

  private static TrivetException invalid(String problem) {
    return ErrorCode.INVALID_ARGUMENT.exception("the input with the access key " + problem);
  }
}
