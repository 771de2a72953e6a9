package dev.trivet.installer.adopt;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import dev.trivet.common.Program;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.compose.ComposeProject;
import dev.trivet.installer.compose.YamlText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.error.YAMLException;

/**
 * The stack file, and beside it the script that sets its variables. The first line of each has a
 * checksum of the rest. That tells an earlier plan, which is replaced, from the user's edits and
 * other files, which never are.
 *
 * @param path absolute
 */
public record StackFile(Path path, String stack) {
  private static final String MARK = "# Written by 'trivet swarm adopt'. Keep this line: ";

  public Path variables() {
    return sibling(".env");
  }

  /** The file of the {@link OldSettings}. */
  Path oldSettings() {
    return sibling(".undo");
  }

  private Path sibling(String extension) {
    return path.resolveSibling(
        String.valueOf(path.getFileName()).replaceFirst("\\.ya?ml$", "") + extension);
  }

  void save(OldSettings settings) {
    try {
      replace(oldSettings(), settings.toJson() + "\n");
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot write " + oldSettings() + ": " + e, e);
    }
  }

  /** Empty unless an adoption of this origin has saved them. */
  Optional<OldSettings> readOldSettings(String origin) {
    try {
      String[] parts = Files.readString(oldSettings()).split("\n", 2);
      if (parts.length < 2 || !parts[0].equals(markOf(parts[1]))) {
        throw new IOException("it is damaged, or was edited");
      }
      return Optional.of(OldSettings.parse(Json.parse(parts[1])))
          .filter(settings -> settings.origin().equals(origin));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot read " + oldSettings() + ": " + e.getMessage(), e);
    }
  }

  void removeOldSettings() {
    try {
      Files.deleteIfExists(oldSettings());
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot remove " + oldSettings() + ": " + e, e);
    }
  }

  /**
   * Writes both files, for their owner only.
   *
   * @return whether one has edits, which are kept because the plan is the same
   * @throws TrivetException CHECK_FAILED if a file is in the way
   */
  public boolean write(Plan plan) {
    String document =
        "# Deploy: %s\n%s"
            .formatted(
                deployCommand(Path.of(".")).replace('\n', '?'), YamlText.format(plan.document()));
    String script =
        plan.variables().entrySet().stream()
            .map(each -> "export %s=%s\n".formatted(each.getKey(), Names.quote(each.getValue())))
            .collect(Collectors.joining("", "# These values may be secret.\n", ""));
    try {
      boolean keepsDocument = hasEdits(path, document);
      boolean keepsScript = hasEdits(variables(), script);
      if (!keepsDocument) {
        replace(path, document);
      }
      if (!keepsScript) {
        replace(variables(), script);
      }
      return keepsDocument || keepsScript;
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot write the stack file " + path + ": " + e, e);
    }
  }

  private static boolean hasEdits(Path file, String planned) throws IOException {
    if (Files.notExists(file)) {
      return false;
    }
    String[] parts = new String(Files.readAllBytes(file), UTF_8).split("\n", 2);
    if (parts.length == 2 && parts[0].equals(markOf(parts[1]))) {
      return false;
    }
    if (parts[0].strip().equals(markOf(planned))) {
      return true;
    }
    throw ErrorCode.CHECK_FAILED.exception(
        "%s %s; move it away, or choose another name with --stack-file"
            .formatted(
                file,
                parts[0].startsWith(MARK)
                    ? "has your edits, but the plan has changed"
                    : "exists already"));
  }

  private static String markOf(String text) {
    return MARK + Hashing.sha256().hashString(text, UTF_8).toString().substring(0, 12);
  }

  private static void replace(Path file, String text) throws IOException {
    Path temporary = Files.createTempFile(file.resolveSibling("."), ".adopt", ".tmp");
    try {
      Files.writeString(
          temporary, markOf(text) + "\n" + text, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  String deployCommand() {
    return deployCommand(path.resolveSibling(".").normalize());
  }

  private String deployCommand(Path directory) {
    return command(directory, "deploy --with-registry-auth --resolve-image never") + " " + stack;
  }

  private String command(Path directory, String subcommand) {
    return ". %s && docker stack %s -c %s"
        .formatted(
            Names.quote(directory.resolve(String.valueOf(variables().getFileName()))),
            subcommand,
            Names.quote(directory.resolve(String.valueOf(path.getFileName()))));
  }

  /** Lets Docker check the file, unless its command line is too old for that. */
  public void check(Map<String, String> environment) {
    if (ComposeProject.hasStackConfig()) {
      run(command(Path.of("."), "config"), environment);
    }
  }

  void deploy(Map<String, String> environment) {
    run(deployCommand(), environment);
  }

  /** The file as it is now, with the user's edits. */
  Json read() {
    try {
      return YamlText.parseWithNumbers(Files.readString(path));
    } catch (IOException | YAMLException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot read the stack file " + path + ": " + e.getMessage(), e);
    }
  }

  /** Deploys another document as another stack, with this file's variables and directory. */
  void deployVariant(Json document, String name, Map<String, String> environment) {
    Path variant = path.resolveSibling("." + name + ".yml");
    try {
      try {
        replace(variant, YamlText.format(document));
        run(
            ". %s && docker stack deploy --resolve-image never -c %s %s"
                .formatted(Names.quote(variables()), Names.quote(variant), name),
            environment);
      } finally {
        Files.deleteIfExists(variant);
      }
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot write " + variant + ": " + e, e);
    }
  }

  private void run(String command, Map<String, String> environment) {
    Program.Result result =
        Program.run(List.of("sh", "-c", command), path.resolveSibling("."), environment);
    if (!result.isOk()) {
      throw ErrorCode.DOCKER_FAILED.exception(
          "Docker rejected %s: %s"
              .formatted(
                  path,
                  result
                      .errors()
                      .replaceAll("(?m)^(Since --detach|In a future release).*\n?", "")));
    }
  }
}
