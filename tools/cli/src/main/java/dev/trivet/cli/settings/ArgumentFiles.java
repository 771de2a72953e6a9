package dev.trivet.cli.settings;

import dev.trivet.client.internal.input.InputText;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.io.StreamTokenizer;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Replaces each argument {@code @FILE} with the words in that file. The syntax is picocli's
 * (quotes, comments after #, nested files, {@code @@} for a literal {@code @}), but picocli's own
 * expansion takes a byte order mark for a part of the first word.
 */
public final class ArgumentFiles {
  private ArgumentFiles() {}

  /**
   * The arguments with all files expanded. One that names no readable file stays as it is.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if a file is not text
   */
  public static String[] expand(String[] arguments) {
    List<String> words = new ArrayList<>();
    for (String argument : arguments) {
      add(argument, words, new HashSet<>());
    }
    return words.toArray(String[]::new);
  }

  private static void add(String argument, List<String> words, Set<Path> visited) {
    if (argument.startsWith("@@")) {
      words.add(argument.substring(1));
    } else if (argument.length() > 1
        && argument.startsWith("@")
        && Files.isReadable(Path.of(argument.substring(1)))) {
      Path file = Path.of(argument.substring(1)).toAbsolutePath();
      if (visited.add(file)) {
        wordsOf(file).forEach(word -> add(word, words, visited));
      }
    } else {
      words.add(argument);
    }
  }

  private static List<String> wordsOf(Path file) {
    try {
      StreamTokenizer tokens =
          new StreamTokenizer(new StringReader(InputText.withoutByteOrderMark(textOf(file))));
      tokens.resetSyntax();
      tokens.wordChars(' ' + 1, 0xFF);
      tokens.whitespaceChars(0, ' ');
      tokens.quoteChar('"');
      tokens.quoteChar('\'');
      tokens.commentChar('#');
      List<String> words = new ArrayList<>();
      while (tokens.nextToken() != StreamTokenizer.TT_EOF) {
        words.add(tokens.sval);
      }
      return words;
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot read the options in " + file + ": " + e, e);
    }
  }

  /** Malformed bytes are replaced, not rejected: a comment may be in another encoding. */
  private static String textOf(Path file) throws IOException {
    byte[] bytes = InputText.bytesOf(file);
    return new String(bytes, InputText.charsetOf(bytes));
  }
}
