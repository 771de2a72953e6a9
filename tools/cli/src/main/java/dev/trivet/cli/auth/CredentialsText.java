package dev.trivet.cli.auth;

import static dev.trivet.cli.auth.KeyFields.incomplete;
import static dev.trivet.cli.auth.KeyFields.invalid;
import static dev.trivet.client.internal.input.InputText.withoutInvisibleEnds;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.trivet.cli.auth.KeyFields.Value;
import dev.trivet.client.internal.input.InputText;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.accesskeys.ImportAccessKeyRequest;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds one access key in the forms in which servers and tools save it. Where two programs would
 * read a text differently, it is rejected. Errors never quote the text.
 */
final class CredentialsText {
  private static final int MAX_BYTES = 64 << 10;

  private static final Pattern JSON = Pattern.compile("(\\[\\s*)?\\{");
  private static final Pattern POSITION = Pattern.compile(" at line \\d+ column \\d+");
  private static final Pattern KUBERNETES_SECRET = Pattern.compile("kind\"?: *\"?Secret");
  private static final Pattern KUBERNETES_DATA = Pattern.compile("(?m)^[ \\t]*data:|\"data\" *:");

  /** What may precede a name: a word of a shell, a Dockerfile or a unit, or the dash of a list. */
  private static final Pattern INTRODUCTION =
      Pattern.compile("(?i)(?:export|set|env|-e|-)[ \\t]+|\\$env:|environment=");

  private static final Pattern ASSIGNMENT =
      Pattern.compile("[\"']?(\\w[\\w \\t.-]{0,80})[\"']?[ \\t]*([=:])(.*)");
  private static final Pattern AFTER_QUOTE = Pattern.compile("[,;]?\\s*(\\\\|\\s[#;].*)?");

  /** A name and its value. Base64 ends with '=', and is none. */
  private static final Pattern LABELLED =
      Pattern.compile("[\\w .-]+(=[^=].*|:\\s.*)|.*#\\s.*|.*\\s#.*");

  private final KeyFields fields = new KeyFields();
  private int sections;

  private CredentialsText() {}

  /** Reads a file, or standard input for "-". */
  static ImportAccessKeyRequest.Builder read(String file) {
    try {
      byte[] bytes =
          file.equals("-") ? System.in.readNBytes(MAX_BYTES + 1) : InputText.bytesOf(Path.of(file));
      if (bytes.length > MAX_BYTES) {
        throw invalid("is larger than 64 KiB");
      }
      return parse(
          InputText.charsetOf(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
    } catch (CharacterCodingException _) {
      throw invalid("is not UTF-8 text");
    } catch (IOException e) {
      throw invalid("cannot be read: " + FileErrors.reason(e));
    }
  }

  static ImportAccessKeyRequest.Builder parse(String input) {
    String text = withoutInvisibleEnds(input);
    if (KUBERNETES_SECRET.matcher(text).find() && KUBERNETES_DATA.matcher(text).find()) {
      throw incomplete("is a Kubernetes secret, whose values must be decoded from base64");
    }
    CredentialsText found = new CredentialsText();
    if (JSON.matcher(text).lookingAt()) {
      found.addJson(text);
      return found.fields.key();
    }
    List<String> lines = text.lines().toList();
    found.addAssignments(lines);
    if (!found.fields.hasNames()) {
      found.addTable(lines);
    }
    return found.fields.hasNames() ? found.fields.key() : pair(lines);
  }

  /** Reads a stream, because a tree would hide repeated names and further documents. */
  private void addJson(String text) {
    try (JsonReader json = new JsonReader(new StringReader(text))) {
      json.setStrictness(Strictness.LENIENT);
      while (json.peek() != JsonToken.END_DOCUMENT) {
        addJson(json, 0, "");
      }
    } catch (IOException e) {
      // The rest of the parser's message may quote the input.
      Matcher position = POSITION.matcher(String.valueOf(e.getMessage()));
      throw invalid("is not valid JSON" + (position.find() ? position.group() : ""));
    }
  }

  private void addJson(JsonReader json, int section, String name) throws IOException {
    switch (json.peek()) {
      case BEGIN_OBJECT -> {
        int own = ++sections;
        json.beginObject();
        while (json.hasNext()) {
          addJson(json, own, json.nextName());
        }
        json.endObject();
      }
      case BEGIN_ARRAY -> {
        json.beginArray();
        while (json.hasNext()) {
          addJson(json, section, name);
        }
        json.endArray();
      }
      case STRING, NUMBER -> fields.add(section, name, literal(json.nextString()));
      default -> json.skipValue();
    }
  }

  private void addAssignments(List<String> lines) {
    for (String raw : lines) {
      String line = withoutInvisibleEnds(raw.replace('\u00A0', ' '));
      if (line.startsWith("[")) {
        sections++;
      }
      Matcher introduction = INTRODUCTION.matcher(line);
      String rest = introduction.lookingAt() ? line.substring(introduction.end()) : line;
      Matcher assignment = ASSIGNMENT.matcher(isQuoted(rest) ? unquoted(rest) : rest);
      if (assignment.matches()) {
        String name = assignment.group(1).strip();
        boolean isYaml = assignment.group(2).equals(":");
        boolean isListed = line.startsWith("- ") && !isYaml;
        // A profile has no variables, and neither has a label such as "Secret key".
        boolean isPlain = sections > 0 || name.contains(" ");
        fields.add(sections, name, value(assignment.group(3), isPlain, isYaml, isListed));
      }
    }
  }

  /** The text after a name, without its quotes and its comment. */
  private static Value value(String written, boolean isPlain, boolean isYaml, boolean isListed) {
    String text = withoutInvisibleEnds(written);
    boolean isQuoted = isQuoted(text);
    String value = isQuoted ? unquoted(text) : text.replaceFirst("\\s#.*", "").strip();
    // Compose replaces variables after it has read the YAML.
    boolean isLiteral = isPlain || (text.startsWith("'") && !isYaml);
    String doubt = "";
    if (isQuoted && isListed) {
      doubt = "has quotation marks, which Compose keeps in a list";
    } else if (!isQuoted && value.matches("(?s)[\"'].*|.*[\"',;]|.*\\s.*")) {
      doubt = "has an unmatched quotation mark, or more text on its line";
    } else if (!isLiteral && value.matches("(?s).*(\\$.|[\\\\`]).*")) {
      doubt = "has a '$', '\\' or '`', which shells and Compose replace";
    } else if (!isQuoted && !isPlain && isYaml && value.matches("(?s)[*&!|>].*")) {
      doubt = "begins with a character that has a meaning in YAML";
    }
    return new Value(value, doubt);
  }

  /** Whether the text is one quotation, perhaps with a separator or a comment after it. */
  private static boolean isQuoted(String text) {
    int end = text.startsWith("\"") || text.startsWith("'") ? text.indexOf(text.charAt(0), 1) : -1;
    return end > 0 && AFTER_QUOTE.matcher(text.substring(end + 1)).matches();
  }

  private static String unquoted(String quoted) {
    return withoutInvisibleEnds(quoted.substring(1, quoted.indexOf(quoted.charAt(0), 1)));
  }

  private static Value literal(String text) {
    return new Value(withoutInvisibleEnds(text), "");
  }

  /** Reads the rows below the first line that has the title of a secret key among others. */
  private void addTable(List<String> lines) {
    for (int top = 0; top < lines.size(); top++) {
      for (char separator : ",;\t|".toCharArray()) {
        List<String> titles = cells(lines.get(top), separator);
        if (titles.size() > 1
            && titles.stream()
                .anyMatch(title -> title.matches("[\\w .-]+") && KeyFields.namesSecret(title))) {
          lines
              .subList(top + 1, lines.size())
              .forEach(row -> addRow(titles, cells(row, separator)));
          // The titles alone must not be taken for a key.
          titles.forEach(title -> fields.add(0, title, literal("")));
          return;
        }
      }
    }
  }

  private void addRow(List<String> titles, List<String> cells) {
    if (String.join("", cells).isEmpty()) {
      return;
    }
    if (cells.size() != titles.size()) {
      throw invalid("has a row that does not match its column titles");
    }
    sections++;
    for (int i = 0; i < cells.size(); i++) {
      fields.add(sections, titles.get(i), literal(cells.get(i)));
    }
  }

  /** Splits a line as in RFC 4180. */
  private static List<String> cells(String line, char separator) {
    List<String> cells = new ArrayList<>();
    boolean isInQuotes = false;
    int start = 0;
    for (int i = 0; i <= line.length(); i++) {
      if (i == line.length() || (line.charAt(i) == separator && !isInQuotes)) {
        String cell = withoutInvisibleEnds(line.substring(start, i));
        cells.add(
            cell.matches("\".*\"|'.*'")
                ? cell.substring(1, cell.length() - 1).replace("\"\"", "\"")
                : cell);
        start = i + 1;
      } else if (line.charAt(i) == '"') {
        isInQuotes = !isInQuotes;
      }
    }
    return cells;
  }

  /** An id and a secret key without names, on one line or two. */
  private static ImportAccessKeyRequest.Builder pair(List<String> all) {
    List<String> lines =
        all.stream()
            .map(InputText::withoutInvisibleEnds)
            .filter(line -> !line.isEmpty())
            .dropWhile(line -> line.startsWith("#"))
            .toList();
    boolean isOneLine = lines.size() == 1;
    List<String> words =
        (isOneLine ? List.of(lines.getFirst().split("\\s*+[:,;]\\s*|\\s+", -1)) : lines)
            .stream().map(word -> isQuoted(word) ? unquoted(word) : word).toList();
    if (words.size() != 2
        || !words.getFirst().matches("[^\\s:,;=\"']+")
        || words.getLast().matches("[\"'].*")
        || LABELLED.matcher(words.getLast()).matches()
        || (isOneLine && lines.getFirst().matches("\\S+\\s*:(\\s|//).*"))) {
      throw incomplete("has neither known names nor just an id and a secret key");
    }
    return KeyChecks.checkedInOrder(words.getFirst(), words.getLast());
  }
}
