package dev.trivet.api.s3.buckets;

import dev.trivet.api.blobs.ObjectWriter;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlElement;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.api.webhooks.EventRules;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.webhooks.EventRule;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;

/**
 * GetBucketNotificationConfiguration and PutBucketNotificationConfiguration. A queue, a topic and a
 * function all stand for a webhook.
 */
public final class Notifications {
  private static final String ROOT = "NotificationConfiguration";

  private Notifications() {}

  public static void get(S3Call call) {
    BucketConfig config =
        call.read(
            S3Action.GET_BUCKET_NOTIFICATION,
            reader -> reader.config(call.bucket(), BucketConfig.Kind.NOTIFICATION));
    XmlWriter xml = XmlWriter.document(ROOT);
    if (config != null) {
      config.getEventRulesList().forEach(rule -> write(xml, rule));
    }
    call.respond(xml);
  }

  /** An empty configuration removes all rules. */
  public static void put(S3Call call) {
    ObjectWriter writer = call.writer(S3Action.PUT_BUCKET_NOTIFICATION);
    List<EventRule> rules =
        call.readXml(root -> root.children().stream().map(Notifications::read).toList(), ROOT);
    var _ = EventRules.replace(writer, call.bucket(), rules);
    call.respond(200);
  }

  private static EventRule read(XmlElement xml) {
    EventRule.Element element =
        switch (xml.name()) {
          case "QueueConfiguration" -> EventRule.Element.QUEUE;
          case "TopicConfiguration" -> EventRule.Element.TOPIC;
          case "CloudFunctionConfiguration" -> EventRule.Element.FUNCTION;
          case "EventBridgeConfiguration" ->
              throw S3Error.NOT_IMPLEMENTED.exception("EventBridge is not supported");
          default -> throw XmlElement.malformed(ROOT + " cannot contain " + xml.name());
        };
    String arn =
        xml.allowOnly("Id", "Event", "Filter", nameOf(element)).require(nameOf(element)).token();
    EventRule.Builder rule =
        EventRule.newBuilder()
            .setId(Objects.requireNonNullElse(xml.textOf("Id"), ""))
            .setElement(element)
            .setArn(arn)
            .setWebhook(EventRules.webhookIn(arn));
    xml.all("Event").forEach(event -> rule.addEvents(event.token()));
    XmlElement filter = xml.find("Filter");
    XmlElement key = filter == null ? null : filter.allowOnly("S3Key").find("S3Key");
    if (key != null) {
      readFilters(key, rule);
    }
    return rule.build();
  }

  private static void readFilters(XmlElement key, EventRule.Builder rule) {
    Set<String> unused = new HashSet<>(Set.of("prefix", "suffix"));
    for (XmlElement filter : key.allowOnly("FilterRule").children()) {
      String name =
          filter.allowOnly("Name", "Value").require("Name").token().toLowerCase(Locale.ROOT);
      if (!unused.remove(name)) {
        throw S3Error.INVALID_ARGUMENT.exception(
            "A filter has at most one prefix and one suffix, and no other rule");
      }
      String value = filter.require("Value").text();
      if (name.equals("prefix")) {
        rule.setPrefix(value);
      } else {
        rule.setSuffix(value);
      }
    }
  }

  private static void write(XmlWriter xml, EventRule rule) {
    String name = nameOf(rule.getElement());
    xml.open(name + "Configuration").add("Id", rule.getId()).add(name, rule.getArn());
    rule.getEventsList().forEach(event -> xml.add("Event", event));
    if (!rule.getPrefix().isEmpty() || !rule.getSuffix().isEmpty()) {
      xml.open("Filter").open("S3Key");
      writeFilter(xml, "prefix", rule.getPrefix());
      writeFilter(xml, "suffix", rule.getSuffix());
      xml.close().close();
    }
    xml.close();
  }

  private static void writeFilter(XmlWriter xml, String name, String value) {
    if (!value.isEmpty()) {
      xml.open("FilterRule").add("Name", name).add("Value", value).close();
    }
  }

  private static String nameOf(EventRule.Element element) {
    return switch (element) {
      case QUEUE, UNRECOGNIZED -> "Queue";
      case TOPIC -> "Topic";
      case FUNCTION -> "CloudFunction";
    };
  }
}
