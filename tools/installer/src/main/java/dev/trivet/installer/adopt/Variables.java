package dev.trivet.installer.adopt;

import com.google.gson.JsonPrimitive;
import dev.trivet.docker.http.Json;
import dev.trivet.installer.compose.Literals;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Keeps secrets out of the stack file. In the settings that take free text, a value that does not
 * stand in the project's files is replaced by a variable.
 */
final class Variables {
  /** Keeps the names apart from those that a shell or Docker reads. */
  private static final String PREFIX = "STACK_";

  private static final Pattern MAPS =
      Pattern.compile(
          "services/[^/]+/(environment|labels|deploy/labels|logging/options)|volumes/[^/]+/driver_opts");
  private static final Pattern COMMANDS =
      Pattern.compile("services/[^/]+/(command|entrypoint|healthcheck/test)");

  private final Json model;
  private final Literals literals;
  private final Map<String, String> values = new LinkedHashMap<>();

  Variables(Json model, Literals literals) {
    this.model = model;
    this.literals = literals;
  }

  /** Returns the document as a stack file must spell it. */
  Json extract(Json document) {
    return convert(List.of(), document);
  }

  Map<String, String> values() {
    return values;
  }

  private Json convert(List<String> path, Json value) {
    String[] setting = path.toArray(String[]::new);
    // What the project does not have at all was added by the planner.
    boolean isUsers = path.size() > 2 && model.has(setting[0], setting[1]);
    if (isUsers && COMMANDS.matcher(String.join("/", path)).matches()) {
      return convertCommand(path, value);
    }
    if (value.element().isJsonObject()) {
      boolean isFreeText =
          isUsers && model.has(setting) && MAPS.matcher(String.join("/", path)).matches();
      Json converted = Json.object();
      for (String key : value.element().getAsJsonObject().keySet()) {
        String text = value.text(key);
        converted.put(
            key,
            isFreeText && !text.isEmpty() && !literals.hasEntry(setting, key, text)
                ? refer(path.get(1) + "_" + key, text)
                : convert(with(path, key), value.at(key)));
      }
      return converted;
    }
    if (value.element().isJsonArray()) {
      return Json.of(value.list().stream().map(item -> convert(with(path, ""), item)).toList());
    }
    return value.element() instanceof JsonPrimitive text && text.isString()
        ? Json.of(Literals.escape(value.text()))
        : value;
  }

  private Json convertCommand(List<String> path, Json command) {
    boolean isList = command.element().isJsonArray();
    List<String> words = isList ? command.texts() : List.of(command.text());
    List<String> converted = new ArrayList<>();
    for (String word : words) {
      boolean isLiteral =
          word.isEmpty()
              || (converted.isEmpty() && word.matches("CMD|CMD-SHELL|NONE"))
              || literals.hasWord(path.toArray(String[]::new), words, word);
      converted.add(
          isLiteral ? Literals.escape(word) : refer(path.get(1) + "_" + path.get(2), word));
    }
    return Json.of(isList ? converted : converted.getFirst());
  }

  private String refer(String hint, String value) {
    String name =
        Names.unused(
            PREFIX + hint.toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9]", "_"),
            "_",
            values::containsKey);
    values.put(name, value);
    return "${" + name + ":?}";
  }

  private static List<String> with(List<String> path, String key) {
    List<String> longer = new ArrayList<>(path);
    longer.add(key);
    return longer;
  }
}
