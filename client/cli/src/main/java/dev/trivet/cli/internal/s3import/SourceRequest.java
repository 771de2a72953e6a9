package dev.trivet.cli.internal.s3import;

import java.util.Map;
import java.util.TreeMap;

/**
 * A request to the source.
 *
 * @param resource empty, {@code BUCKET} or {@code BUCKET/KEY}; not encoded
 * @param headers sent unsigned, so none of them may start with x-amz-
 */
record SourceRequest(String resource, Map<String, String> query, Map<String, String> headers) {
  static SourceRequest of(String resource) {
    return new SourceRequest(resource, Map.of(), Map.of());
  }

  /** Adds a parameter that has no value. */
  SourceRequest with(String name) {
    return new SourceRequest(resource, plus(query, name, ""), headers);
  }

  /** Adds a parameter, unless the value is empty. */
  SourceRequest with(String name, String value) {
    return value.isEmpty() ? this : new SourceRequest(resource, plus(query, name, value), headers);
  }

  /** Adds a header, unless the value is empty. */
  SourceRequest withHeader(String name, String value) {
    return value.isEmpty() ? this : new SourceRequest(resource, query, plus(headers, name, value));
  }

  private static Map<String, String> plus(Map<String, String> map, String name, String value) {
    Map<String, String> larger = new TreeMap<>(map);
    larger.put(name, value);
    return larger;
  }
}
