package dev.trivet.backup.storage;

import java.util.Map;
import java.util.TreeMap;

/**
 * A request to the server.
 *
 * @param resource empty, {@code BUCKET} or {@code BUCKET/KEY}; not encoded
 * @param headers sent unsigned, so none of them may start with x-amz-
 */
public record S3Request(String resource, Map<String, String> query, Map<String, String> headers) {
  public static S3Request of(String resource) {
    return new S3Request(resource, Map.of(), Map.of());
  }

  /** Adds a parameter that has no value. */
  public S3Request with(String name) {
    return new S3Request(resource, plus(query, name, ""), headers);
  }

  /** Adds a parameter, unless the value is empty. */
  public S3Request with(String name, String value) {
    return value.isEmpty() ? this : new S3Request(resource, plus(query, name, value), headers);
  }

  /** Adds a header, unless the value is empty. */
  public S3Request withHeader(String name, String value) {
    return value.isEmpty() ? this : new S3Request(resource, query, plus(headers, name, value));
  }

  private static Map<String, String> plus(Map<String, String> map, String name, String value) {
    Map<String, String> larger = new TreeMap<>(map);
    larger.put(name, value);
    return larger;
  }
}
