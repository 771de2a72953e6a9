package dev.trivet.installer.compose;

import dev.trivet.common.Program;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.yaml.snakeyaml.error.YAMLException;

/**
 * A Compose project or a stack, as Docker's tools resolve it: with its files merged, its variables
 * replaced and its paths absolute. Compose 1 and 2 differ in how much they normalize the rest.
 *
 * @param isStack whether the files are deployed as a stack
 * @param model in which a dollar sign is just that
 */
public record ComposeProject(
    String name, Path directory, boolean isStack, Json model, Literals literals) {
  private static final List<String> DEFAULT_FILES =
      Stream.of("compose", "docker-compose", "compose.override", "docker-compose.override")
          .flatMap(base -> Stream.of(base + ".yaml", base + ".yml"))
          .toList();

  /**
   * What the user would pass to Compose.
   *
   * @param directory absolute; that of the first file, if any is given
   * @param files absolute; empty for the defaults
   * @param name empty for Compose's choice
   * @param options further options of Compose
   */
  public record Source(
      Path directory, List<Path> files, String name, List<String> options, boolean isStack) {
    public Source named(String other) {
      return new Source(directory, files, other, options, isStack);
    }

    public List<Path> filesOrDefaults() {
      return files.isEmpty()
          ? DEFAULT_FILES.stream().map(directory::resolve).filter(Files::isRegularFile).toList()
          : files;
    }
  }

  /**
   * Resolves a project with the tool that is installed.
   *
   * @throws TrivetException INVALID_ARGUMENT if the tool rejects it, CHECK_FAILED without a tool
   */
  public static ComposeProject resolve(Source source, Map<String, String> variables) {
    requireFiles(source);
    if (source.isStack() && hasStackConfig()) {
      List<String> command = new ArrayList<>(List.of("docker", "stack", "config"));
      source.files().forEach(file -> command.addAll(List.of("-c", file.toString())));
      // Unlike Compose, it does not escape dollar signs.
      return of(source, run(command, source, variables));
    }
    for (List<String> tool : List.of(List.of("docker", "compose"), List.of("docker-compose"))) {
      List<String> version = Stream.concat(tool.stream(), Stream.of("version")).toList();
      if (Program.run(version, source.directory(), variables).isOk()) {
        return resolve(tool, source, variables);
      }
    }
    throw ErrorCode.CHECK_FAILED.exception(
        "neither 'docker compose' nor 'docker-compose' is installed, and one of them must read the files");
  }

  /** Resolves a project with this command of Compose. */
  public static ComposeProject resolve(
      List<String> compose, Source source, Map<String, String> variables) {
    List<String> command = new ArrayList<>(compose);
    source.files().forEach(file -> command.addAll(List.of("-f", file.toString())));
    if (!source.name().isEmpty()) {
      command.add("--project-name=" + source.name());
    }
    command.addAll(source.options());
    command.add("config");
    return of(source, run(command, source, variables).replace("$$", "$"));
  }

  /** Docker's command line has {@code stack config} since version 23. */
  public static boolean hasStackConfig() {
    return Program.run(List.of("docker", "stack", "config", "--help"), Path.of("/"), Map.of())
        .output()
        .contains("--skip-interpolation");
  }

  private static void requireFiles(Source source) {
    if (source.filesOrDefaults().isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "%s has no compose.yaml or docker-compose.yml; name the project's directory or its files"
              .formatted(source.directory()));
    }
  }

  private static String run(List<String> command, Source source, Map<String, String> variables) {
    Program.Result result = Program.run(command, source.directory(), variables);
    if (!result.isOk()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'%s' failed in %s: %s"
              .formatted(String.join(" ", command), source.directory(), result.errors()));
    }
    return result.output();
  }

  private static ComposeProject of(Source source, String resolved) {
    Json model;
    try {
      model = YamlText.parse(resolved);
    } catch (YAMLException e) {
      // The message would quote the text, which has the secrets.
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot parse the project as Compose prints it", e);
    }
    // Compose 1 does not print the name.
    String derived =
        String.valueOf(source.directory().getFileName())
            .toLowerCase(Locale.ROOT)
            .replaceAll("[^a-z0-9_-]", "");
    String name =
        Stream.of(source.name(), model.text("name"))
            .filter(each -> !each.isEmpty())
            .findFirst()
            .orElse(derived);
    return new ComposeProject(
        name, source.directory(), source.isStack(), model, Literals.read(source.filesOrDefaults()));
  }

  /** By name. */
  public Map<String, Json> services() {
    return model.fields("services");
  }

  /** Docker's name for one of the project's volumes, networks, secrets or configs. */
  public String nameOf(String kind, String key) {
    Json definition = model.at(kind, key);
    if (definition.has("name")) {
      return definition.text("name");
    }
    if (definition.has("external", "name")) {
      return definition.text("external", "name");
    }
    return isExternal(kind, key) ? key : name + "_" + key;
  }

  public boolean isExternal(String kind, String key) {
    return model.flag(kind, key, "external") || model.has(kind, key, "external", "name");
  }
}
