package dev.trivet.cli.output;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Value;
import com.google.protobuf.util.JsonFormat;
import java.io.StringWriter;
import java.util.Map;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/** Renders a JSON object as block-style YAML. Strings are always quoted, and never folded. */
final class Yaml {
  private Yaml() {}

  static String of(String jsonObject) {
    Value.Builder object = Value.newBuilder();
    try {
      JsonFormat.parser().merge(jsonObject, object);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("the text is not JSON", e);
    }
    DumperOptions options = new DumperOptions();
    options.setSplitLines(false);
    StringWriter text = new StringWriter();
    new org.yaml.snakeyaml.Yaml(options).serialize(node(object.build()), text);
    return text.toString();
  }

  private static Node node(Value value) {
    return switch (value.getKindCase()) {
      case STRUCT_VALUE ->
          new MappingNode(
              Tag.MAP,
              value.getStructValue().getFieldsMap().entrySet().stream().map(Yaml::field).toList(),
              FlowStyle.BLOCK);
      case LIST_VALUE ->
          new SequenceNode(
              Tag.SEQ,
              value.getListValue().getValuesList().stream().map(Yaml::node).toList(),
              FlowStyle.BLOCK);
      case STRING_VALUE ->
          new ScalarNode(Tag.STR, value.getStringValue(), null, null, ScalarStyle.DOUBLE_QUOTED);
      case NUMBER_VALUE -> plain(Tag.FLOAT, value.getNumberValue());
      case BOOL_VALUE -> plain(Tag.BOOL, value.getBoolValue());
      case NULL_VALUE, KIND_NOT_SET -> plain(Tag.NULL, "null");
    };
  }

  private static NodeTuple field(Map.Entry<String, Value> field) {
    return new NodeTuple(plain(Tag.STR, field.getKey()), node(field.getValue()));
  }

  /** SnakeYAML adds quotes if the text would otherwise parse as something else. */
  private static Node plain(Tag tag, Object value) {
    return new ScalarNode(tag, value.toString(), null, null, ScalarStyle.PLAIN);
  }
}
