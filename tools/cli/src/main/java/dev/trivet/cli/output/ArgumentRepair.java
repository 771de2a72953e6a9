package dev.trivet.cli.output;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Corrects a command line that did not parse, if its meaning is clear. One that parses is never
 * changed: in {@code get --prefix true}, "true" is the key.
 */
final class ArgumentRepair {
  private static final List<Set<String>> SYNONYMS =
      List.of(Set.of("ls", "list"), Set.of("rm", "remove", "delete", "del"));

  private static final Set<String> TRUTH_WORDS = Set.of("true", "false", "yes", "no");

  private ArgumentRepair() {}

  /** The arguments with one mistake corrected; empty if none is recognized. */
  static Optional<List<String>> of(ParameterException error, List<String> arguments) {
    List<String> words = new ArrayList<>(arguments);
    boolean isRepaired =
        dropCarriageReturn(words)
            || (error instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()
                && !unmatched.isUnknownOption()
                && (renameCommand(unmatched, words) || attachTruthWord(unmatched, words)));
    return isRepaired ? Optional.of(words) : Optional.empty();
  }

  /** A script with CRLF line endings leaves one on the last argument. */
  private static boolean dropCarriageReturn(List<String> words) {
    if (words.isEmpty() || !words.getLast().endsWith("\r")) {
      return false;
    }
    String last = words.removeLast();
    if (last.length() > 1) {
      words.add(last.substring(0, last.length() - 1));
    }
    return true;
  }

  /** Not at the top, where "trivet rm data" may mean a key, a volume or a bucket. */
  private static boolean renameCommand(UnmatchedArgumentException error, List<String> words) {
    CommandLine parent = error.getCommandLine();
    String typed = error.getUnmatched().getFirst();
    int at = words.indexOf(parent.getCommandName()) + 1;
    if (parent.getParent() == null || at == words.size() || !words.get(at).equals(typed)) {
      return false;
    }
    String lower = typed.toLowerCase(Locale.ROOT);
    Set<String> meant =
        SYNONYMS.stream().filter(each -> each.contains(lower)).findFirst().orElse(Set.of(lower));
    for (String name : parent.getSubcommands().keySet()) {
      if (meant.contains(name) && !name.equals(typed)) {
        words.set(at, name);
        return true;
      }
    }
    return false;
  }

  /** Turns {@code --shared true} into {@code --shared=true}. */
  private static boolean attachTruthWord(UnmatchedArgumentException error, List<String> words) {
    for (int i = 0; i + 1 < words.size() && !words.get(i).equals("--"); i++) {
      OptionSpec option = error.getCommandLine().getCommandSpec().optionsMap().get(words.get(i));
      if (option != null
          && option.arity().max() == 0
          && TRUTH_WORDS.contains(words.get(i + 1).toLowerCase(Locale.ROOT))) {
        words.set(i, words.get(i) + "=" + words.remove(i + 1));
        return true;
      }
    }
    return false;
  }
}
