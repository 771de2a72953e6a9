package dev.trivet.installer.compose;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.trivet.docker.http.Json;
import java.io.StringReader;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * Converts between YAML and {@link Json}. Parsers disagree on what {@code n}, {@code 1.10} and
 * {@code 22:22} mean, so a scalar keeps its text when it is read, and gets quotes when in doubt.
 */
public final class YamlText {
  private static final Pattern INTEGER = Pattern.compile("0|-?[1-9]\\d{0,17}");
  private static final Pattern PLAIN =
      Pattern.compile("(?i)(?!(y|n|yes|no|on|off|true|false|null)$)([a-z/]|\\./)[\\w./@:-]*(?<!:)");
  private static final int MAX_FLOW_CHARS = 80;
  private static final int MAX_ALIASES = 1_000;

  private YamlText() {}

  /**
   * Reads a document, and ignores its tags.
   *
   * @throws YAMLException if it is malformed
   */
  public static Json parse(String text) {
    return parse(text, YamlText::valueOf);
  }

  /**
   * Like {@link #parse}, but also reads octal and decimal numbers, so that they are written as
   * numbers again.
   */
  public static Json parseWithNumbers(String text) {
    return parse(
        text,
        scalar -> {
          String value = scalar.getValue();
          if (scalar.isPlain() && value.matches("0o?[0-7]{1,18}")) {
            return Long.parseLong(value.replace("o", ""), 8);
          }
          return scalar.isPlain() && value.matches("\\d*\\.\\d+")
              ? new BigDecimal(value)
              : valueOf(scalar);
        });
  }

  private static Json parse(String text, Function<ScalarNode, @Nullable Object> scalars) {
    LoaderOptions options = new LoaderOptions();
    options.setMaxAliasesForCollections(MAX_ALIASES);
    options.setMergeOnCompose(true);
    return read(new Yaml(options).compose(new StringReader(text)), scalars);
  }

  private static Json read(@Nullable Node node, Function<ScalarNode, @Nullable Object> scalars) {
    if (node != null && node.isTwoStepsConstruction()) {
      throw new YAMLException("a value contains itself");
    }
    return switch (node) {
      case MappingNode mapping -> {
        Json object = Json.object();
        for (NodeTuple field : mapping.getValue()) {
          if (field.getKeyNode() instanceof ScalarNode key) {
            object.put(key.getValue(), read(field.getValueNode(), scalars));
          }
        }
        yield object;
      }
      case SequenceNode items ->
          Json.of(items.getValue().stream().map(item -> read(item, scalars)).toList());
      case ScalarNode scalar -> Json.of(scalars.apply(scalar));
      case null, default -> Json.of(null);
    };
  }

  private static @Nullable Object valueOf(ScalarNode scalar) {
    String text = scalar.getValue();
    if (scalar.getTag().equals(Tag.NULL)) {
      return null;
    }
    if (scalar.isPlain() && INTEGER.matcher(text).matches()) {
      return Long.valueOf(text);
    }
    return scalar.isPlain() && text.matches("true|false") ? Boolean.valueOf(text) : text;
  }

  /** Writes a document in the order of its fields, with short lists and maps on one line. */
  public static String format(Json document) {
    DumperOptions options = new DumperOptions();
    options.setSplitLines(false);
    options.setIndicatorIndent(2);
    options.setIndentWithIndicator(true);
    StringWriter text = new StringWriter();
    new Yaml(options).serialize(write("", document.element()), text);
    return text.toString().replaceAll("\n(?=\\w)", "\n\n");
  }

  private static Node write(String key, JsonElement element) {
    return switch (element) {
      case JsonObject object -> {
        List<NodeTuple> fields =
            object.entrySet().stream()
                .map(each ->
                    new NodeTuple(text(each.getKey()), write(each.getKey(), each.getValue())))
                .toList();
        yield new MappingNode(Tag.MAP, fields, styleOf(object, object.asMap().values()));
      }
      case JsonArray array ->
          new SequenceNode(
              Tag.SEQ,
              array.asList().stream().map(item -> write("", item)).toList(),
              styleOf(array, array.asList()));
      case JsonPrimitive value when value.isString() -> text(value.getAsString());
      case JsonPrimitive value when value.isBoolean() -> plain(Tag.BOOL, value.getAsString());
      // The library does not know this form of a number, and would put 0644 in quotes.
      case JsonPrimitive value when key.equals("mode") ->
          plain(Tag.STR, "0o" + Long.toOctalString(value.getAsLong()));
      case JsonPrimitive value ->
          plain(value.getAsString().contains(".") ? Tag.FLOAT : Tag.INT, value.getAsString());
      default -> plain(Tag.NULL, "null");
    };
  }

  private static FlowStyle styleOf(JsonElement whole, Collection<JsonElement> parts) {
    boolean isShort =
        parts.stream().allMatch(JsonElement::isJsonPrimitive)
            && whole.toString().length() <= MAX_FLOW_CHARS;
    return isShort ? FlowStyle.FLOW : FlowStyle.BLOCK;
  }

  private static Node text(String value) {
    return PLAIN.matcher(value).matches()
        ? plain(Tag.STR, value)
        : new ScalarNode(Tag.STR, value, null, null, ScalarStyle.DOUBLE_QUOTED);
  }

  private static Node plain(Tag tag, String value) {
    return new ScalarNode(tag, value, null, null, ScalarStyle.PLAIN);
  }
}
