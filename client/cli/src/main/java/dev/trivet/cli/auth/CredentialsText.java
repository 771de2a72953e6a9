package dev.trivet.cli.auth;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Struct;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.client.internal.input.InputText;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.accesskeys.ImportAccessKeyRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds one access key in the forms in which servers and tools save it. Errors never quote the
 * text.
 */
final class CredentialsText {
  private static final int MAX_BYTES = 64 << 10;

  // These match a field's name in lower case and without punctuation.
  private static final Pattern ID =
      Pattern.compile(".*(?<!secret)accesskey(id)?|miniorootuser|keyid");
  private static final Pattern SECRET = Pattern.compile(".*secret(access)?key|miniorootpassword");
  private static final Pattern TOKEN = Pattern.compile(".*sessiontoken");

  private static final Pattern ASSIGNMENT =
      Pattern.compile("(?:export |set |\\$env:|- )?([\\w \\t]{1,80})[=:](.*)");
  private static final Pattern POSITION = Pattern.compile(" at line \\d+ column \\d+");
  private static final Pattern QUOTED = Pattern.compile("([\"'])(.*?)\\1(?:\\s+#.*)?");

  private final Set<String> ids = new HashSet<>();
  private final Set<String> secrets = new HashSet<>();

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
    String text = InputText.trim(input);
    CredentialsText found = new CredentialsText();
    if (text.startsWith("{")) {
      found.addJson(json(text));
    } else {
      found.addLines(
          text.lines()
              .map(String::strip)
              .filter(line -> !line.isEmpty())
              .dropWhile(line -> line.startsWith("#"))
              .toList());
    }
    if (found.ids.size() > 1 || found.secrets.size() > 1) {
      throw invalid("holds several keys; import one at a time");
    }
    if (found.ids.isEmpty() || found.secrets.isEmpty()) {
      throw invalid("must hold an access key id and its secret key, for example on two lines");
    }
    return ImportAccessKeyRequest.newBuilder()
        .setAccessKeyId(found.ids.iterator().next())
        .setSecretAccessKey(found.secrets.iterator().next());
  }

  private static Struct json(String text) {
    Struct.Builder json = Struct.newBuilder();
    try {
      JsonFormat.parser().merge(text, json);
    } catch (InvalidProtocolBufferException e) {
      // The rest of the parser's message may quote the input.
      Matcher position = POSITION.matcher(String.valueOf(e.getMessage()));
      throw invalid("is not valid JSON" + (position.find() ? position.group() : ""));
    }
    return json.build();
  }

  private void addJson(Struct object) {
    object
        .getFieldsMap()
        .forEach(
            (name, value) -> {
              add(name, value.getStringValue());
              addJson(value.getStructValue());
            });
  }

  private void addLines(List<String> lines) {
    boolean hasNames = false;
    for (String line : lines) {
      Matcher assignment = ASSIGNMENT.matcher(line);
      hasNames |= assignment.matches() && add(assignment.group(1), unquoted(assignment.group(2)));
    }
    if (hasNames || lines.isEmpty() || addTable(lines)) {
      return;
    }
    List<String> pair =
        lines.size() == 1 ? List.of(lines.getFirst().split("\\s*[:,]\\s*|\\s+", 2)) : lines;
    if (pair.size() == 2 && !pair.getFirst().matches(".*[\\s:,].*")) {
      ids.add(pair.getFirst());
      secrets.add(pair.getLast());
    }
  }

  /** Returns whether the first line has the titles of a table. */
  private boolean addTable(List<String> lines) {
    String[] titles = lines.getFirst().split("[,;\t]", -1);
    if (titles.length < 2
        || Stream.of(titles).noneMatch(title -> SECRET.matcher(normalized(title)).matches())) {
      return false;
    }
    for (String line : lines.subList(1, lines.size())) {
      String[] cells = line.split("[,;\t]", -1);
      if (cells.length != titles.length) {
        throw invalid("has a row that does not match its column titles");
      }
      for (int i = 0; i < cells.length; i++) {
        add(titles[i], unquoted(cells[i]));
      }
    }
    return true;
  }

  /** Returns whether the name is that of an id or a secret key. */
  private boolean add(String name, String value) {
    String field = normalized(name);
    if (TOKEN.matcher(field).matches() && !value.isEmpty()) {
      throw invalid("holds temporary credentials, which cannot be imported");
    }
    boolean isId = ID.matcher(field).matches();
    boolean isKnown = isId || SECRET.matcher(field).matches();
    if (isKnown && !value.isEmpty()) {
      (isId ? ids : secrets).add(value);
    }
    return isKnown;
  }

  private static String normalized(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
  }

  /** The value without its quotes, and without a comment after it. */
  private static String unquoted(String value) {
    Matcher quoted = QUOTED.matcher(value.strip());
    return quoted.matches() ? quoted.group(2) : value.strip().replaceFirst("\\s#.*", "").strip();
  }

  private static TrivetException invalid(String problem) {
    return ErrorCode.INVALID_ARGUMENT.exception("the input with the access key " + problem);
  }
}
