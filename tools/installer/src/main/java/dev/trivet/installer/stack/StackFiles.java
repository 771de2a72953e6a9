package dev.trivet.installer.stack;

import com.google.gson.JsonArray;
import com.google.gson.JsonPrimitive;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.compose.YamlText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.yaml.snakeyaml.error.YAMLException;

/**
 * The directory with the stack files of this version. They are secure as they are. A deployment
 * without TLS, or without a secret for root's password, gets them without the lines that are marked
 * for that, because an overlay could not remove a secret.
 */
public record StackFiles(Path directory) {
  /** The variable that names the secret with root's password. */
  public static final String ROOT_PASSWORD = "TRIVET_STACK_ROOT_PASSWORD";

  /** The variable with which a node starts although it lacks TLS or root's password. */
  public static final String INSECURE = "TRIVET_STACK_INSECURE";

  private static final String NODES = "stack.yml";
  private static final String DRIVER = "driver-stack.yml";
  private static final Pattern SECURE_LINES = Pattern.compile(".*  # secure(: root)?\\R");
  private static final Pattern ROOT_LINES = Pattern.compile(".*  # secure: root\\R");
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
    return load(name, NODES, isSecure, variables);
  }

  public Stack driver(String name, boolean isSecure, Map<String, String> variables) {
    return load(name, DRIVER, isSecure, variables);
  }

  public String nodeOptions() {
    return read(OPTIONS);
  }

  /** The content of every file for a deployment, by name. */
  public Map<String, String> contents(boolean isSecure, Map<String, String> variables) {
    return Stream.of(NODES, DRIVER, OPTIONS)
        .collect(Collectors.toMap(file -> file, file -> adapted(file, isSecure, variables)));
  }

  private String adapted(String file, boolean isSecure, Map<String, String> variables) {
    if (isSecure && variables.containsKey(ROOT_PASSWORD)) {
      return read(file);
    }
    return (isSecure ? ROOT_LINES : SECURE_LINES)
        .matcher(read(file))
        .replaceAll("")
        .replace("# " + INSECURE + ":", INSECURE + ":");
  }

  private Stack load(String name, String file, boolean isSecure, Map<String, String> variables) {
    try {
      Json yaml = YamlText.parseWithNumbers(adapted(file, isSecure, variables));
      return new Stack(name, substitute(yaml, variables));
    } catch (YAMLException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(file + " is not valid YAML: " + e.getMessage(), e);
    }
  }

  private String read(String file) {
    try {
      return Files.readString(directory.resolve(file));
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot read the stack file " + file + ": " + e, e);
    }
  }

  private static Json substitute(Json yaml, Map<String, String> variables) {
    yaml.fields().forEach((key, value) -> yaml.put(key, substitute(value, variables)));
    return switch (yaml.element()) {
      case JsonPrimitive text when text.isString() ->
          Json.of(
              VARIABLE
                  .matcher(yaml.text())
                  .replaceAll(found -> Matcher.quoteReplacement(valueOf(found, variables))));
      case JsonArray _ ->
          Json.of(yaml.list().stream().map(item -> substitute(item, variables)).toList());
      default -> yaml;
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
