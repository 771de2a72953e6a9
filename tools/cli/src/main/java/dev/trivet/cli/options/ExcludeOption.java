package dev.trivet.cli.options;

import com.google.protobuf.ByteString;
import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.errors.ErrorCode;
import dev.trivet.nio.internal.Glob;
import dev.trivet.nio.internal.vfs.NameCodec;
import dev.trivet.tree.PrintedNames;
import dev.trivet.tree.TreeEntry;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The paths that a copy leaves out. */
public final class ExcludeOption implements CommandScoped {
  @Option(
      names = "--exclude",
      paramLabel = "PATTERN",
      description = "Leave out a name ('*.log') or a path from the top ('/a/b'). Repeatable.")
  private @Nullable List<String> patterns;

  public boolean isGiven() {
    return patterns != null && !patterns.isEmpty();
  }

  /** Tests a path without a leading slash. All below a path that matches is excluded too. */
  public Predicate<String> ofRelativePaths() {
    List<Pattern> all =
        patterns == null ? List.of() : patterns.stream().map(ExcludeOption::compile).toList();
    return path -> all.stream().anyMatch(each -> each.matcher(path).matches());
  }

  /** The same for the path of a {@link TreeEntry}. */
  public Predicate<String> ofTreePaths() {
    Predicate<String> relative = ofRelativePaths();
    return isGiven()
        ? path ->
            path.startsWith("./")
                && relative.test(NameCodec.decode(TreeEntry.bytes(path.substring(2))))
        : _ -> false;
  }

  private static Pattern compile(String argument) {
    String text =
        NameCodec.decode(PrintedNames.unescaped(ByteString.copyFromUtf8(argument)))
            .replaceFirst("/+\\z", "");
    String glob = text.replaceFirst("^\\.?/+", "");
    if (glob.isEmpty() || glob.equals(".")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--exclude needs a name or a path below the top, got '" + argument + "'");
    }
    try {
      return Pattern.compile(
          (text.contains("/") ? "" : "(?:.*/)?") + Glob.compile(glob).pattern() + "(?:/.*)?",
          Pattern.DOTALL);
    } catch (PatternSyntaxException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'" + argument + "' is not a valid pattern: " + e.getDescription(), e);
    }
  }
}
