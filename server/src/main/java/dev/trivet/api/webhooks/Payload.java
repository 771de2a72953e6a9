package dev.trivet.api.webhooks;

import com.google.gson.JsonObject;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;

/** The headers and body of a request. Without a body it is a GET, and otherwise a POST. */
record Payload(Map<String, String> headers, String body) {
  static final Payload HEARTBEAT = new Payload(Map.of(), "");

  private static final DateTimeFormatter TIMESTAMP =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  static Payload of(JsonObject json) {
    return new Payload(Map.of("Content-Type", "application/json"), json.toString());
  }

  static String timestamp(long millis) {
    return TIMESTAMP.format(Instant.ofEpochMilli(millis));
  }
}
