package dev.trivet.swarm.stack;

import dev.trivet.errors.ErrorCode;
import dev.trivet.swarm.docker.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;

/** The directory with the stack files of this version. */
public record StackFiles(Path directory) {
  /**
   * The variable that names the secret with root's password. Without it, stack-auth.yml is left
   * out.
   */
  public static final String ROOT_PASSWORD = "TRIVET_STACK_ROOT_PASSWORD";

  private static final List<String> NODES = List.of("stack.yml", "stack-tls.yml", "stack-auth.yml");
  private static final List<String> DRIVER = List.of("driver-stack.yml", "driver-access.yml");
  private static final String OPTIONS = "node.options";
  private static final Pattern VARIABLE =
      Pattern.compile("\\$\\$|\\$\\{(\\w+)(?::([-?])([^}]*))?}");

  /** The directory that the launcher or the image's entry point names. */
  public static StackFiles shipped() {
    Path directory = Path.of(System.getProperty("trivet.deploy", "deploy"));
    if (!Files.isRegularFile(directory.resolve(OPTIONS))) {
      throw ErrorCode.LOCAL_IO.exception(
          "the stack files are not in %s; use the trivet launcher or the image"
              .formatted(directory.toAbsolutePath()));
    }
    return new StackFiles(directory);
  }

  public Stack nodes(String name, boolean isSecure, Map<String, String> variables) {
    List<String> secure = variables.containsKey(ROOT_PASSWORD) ? NODES : NODES.subList(0, 2);
    return load(name, isSecure ? secure : NODES.subList(0, 1), variables);
  }

  public Stack driver(String name, boolean isSecure, Map<String, String> variables) {
    return load(name, isSecure ? DRIVER : DRIVER.subList(0, 1), variables);
  }

  public String nodeOptions() {
    return read(OPTIONS);
  }

  /** The content of every file, by name. */
  public Map<String, String> contents() {
    return Stream.of(NODES, DRIVER, List.of(OPTIONS))
        .flatMap(List::stream)
        .collect(Collectors.toMap(name -> name, this::read));
  }

  private Stack load(String name, List<String> files, Map<String, String> variables) {
    Json merged = Json.object();
    for (String file : files) {
      try {
        Object yaml = new Yaml(new SafeConstructor(new LoaderOptions())).load(read(file));
        merge(merged, Json.of(substitute(yaml, variables)));
      } catch (YAMLException e) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            file + " is not valid YAML: " + e.getMessage(), e);
      }
    }
    return new Stack(name, merged);
  }

  private String read(String file) {
    try {
      return Files.readString(directory.resolve(file));
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot read the stack file " + file + ": " + e, e);
    }
  }

  /** Objects are merged by key and lists are joined. */
  private static void merge(Json base, Json overlay) {
    overlay
        .fields()
        .forEach(
            (key, value) -> {
              if (value.element().isJsonObject()) {
                merge(base.child(key), value);
              } else if (value.element().isJsonArray()) {
                base.put(
                    key, Stream.concat(base.list(key).stream(), value.list().stream()).toList());
              } else {
                base.put(key, value);
              }
            });
  }

  private static Json substitute(@Nullable Object yaml, Map<String, String> variables) {
    return switch (yaml) {
      case String text ->
          Json.of(
              VARIABLE
                  .matcher(text)
                  .replaceAll(found -> Matcher.quoteReplacement(valueOf(found, variables))));
      case List<?> items ->
          Json.of(items.stream().map(item -> substitute(item, variables)).toList());
      case Map<?, ?> map -> {
        Json object = Json.object();
        map.forEach((key, value) -> object.put(String.valueOf(key), substitute(value, variables)));
        yield object;
      }
      case null, default -> Json.of(yaml);
    };
  }

  private static String valueOf(MatchResult found, Map<String, String> variables) {
    if (found.group(1) == null) {
      return "$";
    }
    String value = variables.getOrDefault(found.group(1), "");
    if (value.isEmpty() && "?".equals(found.group(2))) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the stack files need a value for " + found.group(1));
    }
    return value.isEmpty() && found.group(2) != null ? found.group(3) : value;
  }
}
