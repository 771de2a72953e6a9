package dev.trivet.cli.kv;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Splits a line into words as etcdctl does. Only a word that begins with a quotation mark is
 * quoted. Double quotes have the escapes of Go's strings, and single quotes none. What etcdctl
 * would drop without notice, such as a quote that is never closed, is an error.
 */
final class Words {
  /** Possessive, because other repetitions overflow the stack on a long value. */
  static final String QUOTED = "\"(?:[^\"\\\\]++|\\\\.)*+\"|'[^']*+'";

  private static final Pattern WORD =
      Pattern.compile(QUOTED + "|[^ \\t\\n\\f\\r]++", Pattern.DOTALL);
  private static final Pattern IS_QUOTED = Pattern.compile(QUOTED, Pattern.DOTALL);
  private static final Pattern ESCAPE =
      Pattern.compile(
          "\\\\(x\\p{XDigit}{2}|[0-3][0-7]{2}|u\\p{XDigit}{4}|U00\\p{XDigit}{6}|.)",
          Pattern.DOTALL);
  private static final String ESCAPED = "abfnrtv\\\"";
  private static final String UNESCAPED = "\007\b\f\n\r\t\013\\\"";

  record Word(ByteString bytes, boolean isQuoted) {
    String text() {
      return bytes.toStringUtf8();
    }
  }

  private Words() {}

  static List<Word> of(String line) {
    return WORD.matcher(line).results().map(word -> read(word.group())).toList();
  }

  /** The only word. */
  static Word one(String text) {
    List<Word> words = of(text);
    if (words.size() != 1) {
      throw wrong(text, "is not a single word; quote it");
    }
    return words.getFirst();
  }

  private static Word read(String word) {
    char first = word.charAt(0);
    if (first != '"' && first != '\'') {
      return new Word(ByteString.copyFromUtf8(word), false);
    }
    if (!IS_QUOTED.matcher(word).matches()) {
      throw wrong(word, "has an unterminated quote");
    }
    String inside = word.substring(1, word.length() - 1);
    return new Word(first == '"' ? unescape(inside) : ByteString.copyFromUtf8(inside), true);
  }

  private static ByteString unescape(String text) {
    ByteString.Output bytes = ByteString.newOutput();
    int end = 0;
    for (Matcher escape = ESCAPE.matcher(text); escape.find(); end = escape.end()) {
      write(text.substring(end, escape.start()), bytes);
      writeEscaped(escape.group(1), bytes);
    }
    write(text.substring(end), bytes);
    return bytes.toByteString();
  }

  private static void writeEscaped(String escape, ByteString.Output bytes) {
    char kind = escape.charAt(0);
    if (ESCAPED.indexOf(kind) >= 0) {
      bytes.write(UNESCAPED.charAt(ESCAPED.indexOf(kind)));
    } else if (escape.length() < 3) {
      throw wrong("\\" + escape, "is no escape; write a backslash twice, or use single quotes");
    } else if (kind == 'x') {
      bytes.write(Integer.parseInt(escape.substring(1), 16));
    } else if (Character.isDigit(kind)) {
      bytes.write(Integer.parseInt(escape, 8));
    } else {
      int point = Integer.parseInt(escape.substring(1), 16);
      if (!Character.isValidCodePoint(point) || Character.getType(point) == Character.SURROGATE) {
        throw wrong("\\" + escape, "is no character; above FFFF, write \\U and eight digits");
      }
      write(Character.toString(point), bytes);
    }
  }

  private static void write(String text, ByteString.Output bytes) {
    byte[] encoded = text.getBytes(UTF_8);
    bytes.write(encoded, 0, encoded.length);
  }

  private static TrivetException wrong(String text, String problem) {
    return ErrorCode.INVALID_ARGUMENT.exception("'" + text + "' " + problem);
  }
}
