package dev.trivet.api.webhooks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.trivet.proto.webhooks.BucketEvent;
import java.net.URLEncoder;
import java.util.HexFormat;

/** Bucket events as JSON. Source: the S3 user guide, "Event message structure". */
final class EventMessages {
  private EventMessages() {}

  /** A message has one record, because many handlers read only the first. */
  static Payload of(BucketEvent event) {
    String sequencer = HexFormat.of().withUpperCase().toHexDigits(event.getSequencer());
    boolean hasFirstFormat =
        event.getName().startsWith("ObjectCreated:")
            || event.getName().startsWith("ObjectRemoved:");
    JsonObject bucket = pair("name", event.getBucket());
    bucket.add("ownerIdentity", pair("principalId", event.getBucketOwner()));
    bucket.addProperty("arn", "arn:aws:s3:::" + event.getBucket());
    JsonObject s3 = pair("s3SchemaVersion", "1.0");
    s3.addProperty("configurationId", event.getRuleId());
    s3.add("bucket", bucket);
    s3.add("object", object(event, sequencer));

    JsonObject record = pair("eventVersion", hasFirstFormat ? "2.1" : "2.3");
    record.addProperty("eventSource", "aws:s3");
    record.addProperty("awsRegion", "us-east-1");
    record.addProperty("eventTime", Payload.timestamp(event.getTimeMillis()));
    record.addProperty("eventName", event.getName());
    record.add("userIdentity", pair("principalId", event.getUser()));
    // The log does not have these values, but parsers expect the fields.
    record.add("requestParameters", pair("sourceIPAddress", "0.0.0.0"));
    JsonObject response = pair("x-amz-request-id", "");
    response.addProperty("x-amz-id-2", "");
    record.add("responseElements", response);
    record.add("s3", s3);

    JsonArray records = new JsonArray();
    records.add(record);
    JsonObject message = new JsonObject();
    message.add("Records", records);
    return Payload.of(message);
  }

  private static JsonObject object(BucketEvent event, String sequencer) {
    JsonObject object = pair("key", URLEncoder.encode(event.getKey(), UTF_8).replace("%2F", "/"));
    if (event.hasSizeBytes()) {
      object.addProperty("size", event.getSizeBytes());
      object.addProperty("eTag", event.getEtag());
    }
    if (!event.getVersionId().isEmpty()) {
      object.addProperty("versionId", event.getVersionId());
    }
    object.addProperty("sequencer", sequencer);
    return object;
  }

  /** S3's test event. The empty list lets a handler that loops over the records accept it. */
  static Payload test(long nowMillis) {
    JsonObject message = pair("Service", "Trivet");
    message.addProperty("Event", "s3:TestEvent");
    message.addProperty("Time", Payload.timestamp(nowMillis));
    message.add("Records", new JsonArray());
    return Payload.of(message);
  }

  private static JsonObject pair(String name, String value) {
    JsonObject object = new JsonObject();
    object.addProperty(name, value);
    return object;
  }
}
