package dev.trivet.api.s3.call;

import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.errors.S3Exception;
import dev.trivet.api.s3.http.Exchange;
import dev.trivet.api.s3.http.HeaderText;
import dev.trivet.api.s3.http.RequestTarget;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A request's headers as text, by lower-case name. They include the {@code x-amz-*} parameters of
 * the query, where presigned URLs carry headers.
 */
public record RequestHeaders(Map<String, String> values) {
  /** The JavaScript SDK presigns uploads with the CRC32 of an empty body. */
  private static final Map.Entry<String, String> EMPTY_CHECKSUM =
      Map.entry("x-amz-checksum-crc32", "AAAAAA==");

  /** The {@code x-amz-} headers that a write may have: implemented, or without any effect. */
  private static final Pattern KNOWN =
      Pattern.compile(
          "x-amz-(meta-.*|acl|algorithm|api-version|bucket-object-lock-(enabled|token)"
              + "|bucket-namespace|bypass-governance-retention|cf-id"
              + "|checksum-(algorithm|mode|type|crc32|crc32c|crc64nvme|sha1|sha256)"
              + "|confirm-remove-self-bucket-access|content-sha256"
              + "|copy-source(-range|-if-(match|none-match|modified-since|unmodified-since))?"
              + "|credential|date|decoded-content-length|expires|(source-)?expected-bucket-owner"
              + "|if-match-(size|last-modified-time)"
              + "|(metadata|tagging|object-annotation)-directive|mp-object-size|skip-destination-validation"
              + "|object-lock-(mode|retain-until-date|legal-hold)|object-ownership|request-payer"
              + "|sdk-checksum-algorithm|security-token|signature|signedheaders|storage-class"
              + "|tagging|te|trailer|transition-default-minimum-object-size|user-agent)");

  static RequestHeaders of(Exchange exchange, RequestTarget target) {
    Map<String, String> values = new HashMap<>();
    for (Map.Entry<String, String> header : exchange.headers()) {
      values.merge(
          header.getKey().toLowerCase(Locale.ROOT),
          HeaderText.decode(header.getValue()),
          (first, next) -> first + "," + next);
    }
    for (Map.Entry<String, String> parameter : target.query().entrySet()) {
      String name = parameter.getKey().toLowerCase(Locale.ROOT);
      if (name.startsWith("x-amz-") && !parameter.equals(EMPTY_CHECKSUM)) {
        values.putIfAbsent(name, parameter.getValue());
      }
    }
    return new RequestHeaders(values);
  }

  public @Nullable String get(String name) {
    return values.get(name);
  }

  public boolean isTrue(String name) {
    return Boolean.parseBoolean(get(name));
  }

  /** A header that is a non-negative integer; null if it is absent. */
  public @Nullable Long count(String name) {
    String text = get(name);
    return text == null ? null : parseCount(name, text);
  }

  static long parseCount(String name, String text) {
    try {
      long count = Long.parseLong(text.strip());
      if (count >= 0) {
        return count;
      }
    } catch (NumberFormatException _) {
      // Reported below.
    }
    throw S3Error.INVALID_ARGUMENT
        .exception(name + " must be a non-negative integer")
        .with("ArgumentName", name)
        .with("ArgumentValue", text);
  }

  /** Rejects headers that ask for a feature which this server lacks. */
  public void requireSupported(boolean isWrite) {
    for (String name : values.keySet()) {
      boolean isUnknown =
          isWrite
              ? name.startsWith("x-amz-") && !KNOWN.matcher(name).matches()
              : name.startsWith("x-amz-server-side-encryption");
      if (isUnknown) {
        throw notImplemented(name);
      }
    }
    if (isWrite) {
      CannedAcls.requireSupported(this);
      requireOneOf("x-amz-bucket-namespace", Set.of("global"));
      requireOneOf("x-amz-object-ownership", Set.of("BucketOwnerEnforced"));
      // Asks for less durability than every object gets.
      requireOneOf("x-amz-storage-class", Set.of("STANDARD", "REDUCED_REDUNDANCY"));
    }
  }

  private void requireOneOf(String name, Set<String> supported) {
    String value = get(name);
    if (value != null && !value.isEmpty() && !supported.contains(value)) {
      throw notImplemented(name + ": " + value);
    }
  }

  private static S3Exception notImplemented(String header) {
    return S3Error.NOT_IMPLEMENTED
        .exception("The header " + header + " implies functionality that is not implemented")
        .with("Header", header);
  }
}
