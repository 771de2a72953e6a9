package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The manual's links, anchors, class names and commands lead somewhere. */
final class ManualTest {
  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern CODE_SPAN = Pattern.compile("`([^`\\n]+)`");
  private static final Pattern LINK = Pattern.compile("(?<!\\\\)\\[[^\\]]*\\]\\(([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");
  private static final Pattern PAGE_PATH = Pattern.compile("\\bdocs/[\\w/-]+\\.md");
  private static final Pattern WORD = Pattern.compile("\\w+");

  /** The arguments of a command, up to where the shell or the code span ends it. */
  private static final Pattern COMMAND =
      Pattern.compile("(?m)(?:^ *|`|[|&;] )(?:\\./)?trivet ([a-z][^`|&;#\\n]*)");

  private static final Pattern CONSOLE_COMMAND = Pattern.compile("\\btrivet ([a-z][\\w -]*)");

  /** A type with at least two words in its name, optionally with its package or a member. */
  private static final Pattern TYPE =
      Pattern.compile(
          "(?:[a-z0-9]+\\.)*((?:[A-Z][a-z0-9]+){2,}(?:IT)?|[A-Z][a-z0-9]+IT)(?:[.#]([a-z]\\w*)(?:\\(.*\\))?)?");

  @Test
  void linksAndAnchorsExist() throws IOException {
    List<String> broken = new ArrayList<>();
    int count = 0;
    for (Path page : pages()) {
      String prose = CODE_SPAN.matcher(withoutCodeBlocks(page)).replaceAll("code");
      for (String link : matches(LINK, prose)) {
        count++;
        if (!link.matches("[a-z]+:.*") && !exists(page, link)) {
          broken.add(ROOT.relativize(page) + ": " + link);
        }
      }
    }

    assertThat(count).isGreaterThan(50);
    assertThat(broken).isEmpty();
  }

  @Test
  void pagesThatCodeAndScriptsNameExist() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path file : files(".java", ".yml", ".args", ".md", "/run", "/trivet")) {
      PAGE_PATH
          .matcher(Files.readString(file))
          .results()
          .filter(page -> !Files.exists(ROOT.resolve(page.group())))
          .forEach(page -> broken.add(ROOT.relativize(file) + ": " + page.group()));
    }

    assertThat(broken).isEmpty();
  }

  /**
   * A name passes if it is one of our source files, or if our sources use it, as they do library
   * classes and S3 operations. A member must occur in the file of its class.
   */
  @Test
  void classesAndMembersExist() throws IOException {
    Map<String, Set<String>> wordsByClass = new HashMap<>();
    Set<String> allWords = new HashSet<>();
    List<String> qualifiedNames = new ArrayList<>();
    for (Path file : files(".java", ".proto", "alerts.yml")) {
      Set<String> words =
          WORD.matcher(Files.readString(file))
              .results()
              .map(MatchResult::group)
              .collect(Collectors.toSet());
      String name = file.getFileName().toString().replace(".java", "");
      wordsByClass.computeIfAbsent(name, _ -> new HashSet<>()).addAll(words);
      qualifiedNames.add(file.toString().replace(".java", "").replace('/', '.'));
      allWords.addAll(words);
    }
    List<String> missing = new ArrayList<>();
    for (Path page : pages()) {
      for (String span : matches(CODE_SPAN, withoutCodeBlocks(page))) {
        Matcher type = TYPE.matcher(span);
        if (!type.matches()) {
          continue;
        }
        Set<String> own = wordsByClass.get(type.group(1));
        String qualified = "." + span.substring(0, type.end(1));
        boolean exists =
            own != null
                ? qualifiedNames.stream().anyMatch(name -> name.endsWith(qualified))
                    && (type.group(2) == null || own.contains(type.group(2)))
                : !type.group(1).matches(".*(Test|IT)")
                    && (allWords.contains(type.group(1)) || isOnClassPath(type.group(1)));
        if (!exists) {
          missing.add(ROOT.relativize(page) + ": " + span);
        }
      }
    }

    assertThat(missing).isEmpty();
  }

  @Test
  void commandsAndOptionsExist() throws IOException {
    CommandLine root = Main.all();
    List<String> unknown = new ArrayList<>();
    int count = 0;
    for (Path page : pages()) {
      for (String arguments : matches(COMMAND, Files.readString(page))) {
        count++;
        // The launcher passes these two to other programs.
        if (!arguments.matches("(chaos|test)\\b.*") && !isKnown(root, arguments)) {
          unknown.add(ROOT.relativize(page) + ": trivet " + arguments);
        }
      }
    }

    assertThat(count).isGreaterThan(300);
    assertThat(unknown).isEmpty();
  }

  /** The browser tests run those that the console puts together from names. */
  @Test
  void theConsolesCommandsAndOptionsExist() throws IOException {
    CommandLine root = Main.all();
    List<String> commands = new ArrayList<>();
    for (Path script : files(".js")) {
      if (script.toString().contains("/console/ui/")) {
        commands.addAll(matches(CONSOLE_COMMAND, Files.readString(script)));
      }
    }

    assertThat(commands).hasSizeGreaterThan(10).allMatch(arguments -> isKnown(root, arguments));
  }

  private static boolean isKnown(CommandLine root, String arguments) {
    CommandLine command = root;
    for (String word : arguments.replaceAll("'[^']*'| -- .*", "").split(" ", -1)) {
      if (word.matches("[a-z][a-z0-9-]*") && !command.getSubcommands().isEmpty()) {
        command = command.getSubcommands().get(word);
        if (command == null) {
          return false;
        }
      } else if (word.startsWith("--")
          && command.getCommandSpec().findOption(word.replaceAll("=.*", "")) == null) {
        return false;
      }
    }
    return true;
  }

  private static boolean isOnClassPath(String simpleName) throws IOException {
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (entry.endsWith(".jar")) {
        try (ZipFile jar = new ZipFile(entry)) {
          if (jar.stream().anyMatch(file -> file.getName().endsWith("/" + simpleName + ".class"))) {
            return true;
          }
        }
      }
    }
    return false;
  }

  private static boolean exists(Path page, String link) throws IOException {
    String[] parts = link.split("#", 2);
    Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
    if (!Files.exists(target) || parts.length == 1) {
      return Files.exists(target);
    }
    // GitHub's rule for anchors.
    return matches(HEADING, withoutCodeBlocks(target)).stream()
        .map(heading ->
            heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-'))
        .anyMatch(parts[1]::equals);
  }

  private static List<String> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1)).toList();
  }

  private static String withoutCodeBlocks(Path page) throws IOException {
    return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
  }

  private static List<Path> pages() throws IOException {
    return files(".md");
  }

  /** The files with one of these endings, outside build output and hidden directories. */
  private static List<Path> files(String... endings) throws IOException {
    List<Path> found = new ArrayList<>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            String name = ROOT.relativize(directory).toString();
            return name.startsWith(".") || directory.endsWith("target")
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (attributes.isRegularFile()
                && Stream.of(endings).anyMatch(file.toString()::endsWith)) {
              found.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return found;
  }
}
