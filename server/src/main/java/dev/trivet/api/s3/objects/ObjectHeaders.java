package dev.trivet.api.s3.objects;

import com.google.common.base.Utf8;
import dev.trivet.api.s3.call.RequestHeaders;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.call.Tags;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.http.HeaderText;
import dev.trivet.api.s3.http.HttpDates;
import dev.trivet.api.s3.http.UriText;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.LifecycleRule;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.Retention;
import dev.trivet.state.objects.Lifecycle;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.Rows;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Translates an object's attributes from request headers and to response headers. */
final class ObjectHeaders {
  /** Stored with an object, and overridden by the {@code response-*} parameters of a GET. */
  private static final List<String> STORED =
      List.of(
          "Cache-Control",
          "Content-Disposition",
          "Content-Encoding",
          "Content-Language",
          "Expires");

  private static final String METADATA = "x-amz-meta-";

  /** Four times what S3 allows. */
  private static final int MAX_METADATA_BYTES = 8 << 10;

  private ObjectHeaders() {}

  static ObjectAttributes attributes(RequestHeaders headers) {
    ObjectAttributes.Builder attributes =
        ObjectAttributes.newBuilder()
            .setContentType(headers.values().getOrDefault("content-type", ""))
            .putAllMetadata(metadata(headers));
    for (String header : STORED) {
      String name = header.toLowerCase(Locale.ROOT);
      String value = headers.values().getOrDefault(name, "");
      String stored = name.equals("content-encoding") ? withoutAwsChunked(value) : value;
      if (!stored.isEmpty()) {
        attributes.putHeaders(name, stored);
      }
    }
    String tags = headers.get("x-amz-tagging");
    if (tags != null) {
      attributes.putAllTags(Tags.fromHeader(tags));
    }
    addLock(headers, attributes);
    return attributes.build();
  }

  private static Map<String, String> metadata(RequestHeaders headers) {
    Map<String, String> metadata = new HashMap<>();
    int sizeBytes = 0;
    for (Map.Entry<String, String> header : headers.values().entrySet()) {
      if (header.getKey().startsWith(METADATA)) {
        String name = header.getKey().substring(METADATA.length());
        metadata.put(name, header.getValue());
        sizeBytes += Utf8.encodedLength(name) + Utf8.encodedLength(header.getValue());
      }
    }
    if (sizeBytes > MAX_METADATA_BYTES) {
      throw S3Error.METADATA_TOO_LARGE
          .exception()
          .with("MaxSizeAllowed", Integer.toString(MAX_METADATA_BYTES));
    }
    return metadata;
  }

  /** That coding describes the request, not the object. */
  private static String withoutAwsChunked(String codings) {
    if (!codings.contains("aws-chunked")) {
      return codings;
    }
    return Arrays.stream(codings.split(",", -1))
        .filter(coding -> !coding.isBlank() && !coding.strip().equals("aws-chunked"))
        .collect(Collectors.joining(","))
        .strip();
  }

  private static void addLock(RequestHeaders headers, ObjectAttributes.Builder attributes) {
    String mode = headers.get("x-amz-object-lock-mode");
    String until = headers.get("x-amz-object-lock-retain-until-date");
    if (mode != null && until != null) {
      attributes.setRetention(retention(mode, until, S3Error.INVALID_ARGUMENT));
    } else if (mode != null || until != null) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "x-amz-object-lock-mode and x-amz-object-lock-retain-until-date must be given together");
    }
    String hold = headers.get("x-amz-object-lock-legal-hold");
    if (hold != null) {
      attributes.setLegalHold(legalHold(hold, S3Error.INVALID_ARGUMENT));
    }
  }

  static Retention retention(String mode, String until, S3Error invalid) {
    if (!mode.equals("GOVERNANCE") && !mode.equals("COMPLIANCE")) {
      throw invalid.exception("The retention mode must be GOVERNANCE or COMPLIANCE");
    }
    try {
      return Retention.newBuilder()
          .setMode(Retention.Mode.valueOf(mode))
          .setUntilMillis(Instant.parse(until).toEpochMilli())
          .build();
    } catch (DateTimeException | ArithmeticException _) {
      throw invalid.exception("The retain-until date must be in ISO 8601 format");
    }
  }

  static boolean legalHold(String status, S3Error invalid) {
    if (!status.equals("ON") && !status.equals("OFF")) {
      throw invalid.exception("The legal hold status must be ON or OFF");
    }
    return status.equals("ON");
  }

  /** Sets the content type, the stored headers and the user's metadata. */
  static void describeContent(S3Call call, Manifest manifest) {
    String type = manifest.getContentType();
    setOverridable(call, "Content-Type", type.isEmpty() ? "binary/octet-stream" : type);
    for (String header : STORED) {
      setOverridable(
          call, header, manifest.getHeadersOrDefault(header.toLowerCase(Locale.ROOT), ""));
    }
    int missing = 0;
    // Metadata that was written through gRPC may have any name.
    for (Map.Entry<String, String> entry : manifest.getMetadataMap().entrySet()) {
      String name = METADATA + entry.getKey().toLowerCase(Locale.ROOT);
      if (HeaderText.isToken(name)) {
        call.setHeader(name, HeaderText.encodeMetadata(entry.getValue()));
      } else {
        missing++;
      }
    }
    if (missing > 0) {
      call.setHeader("x-amz-missing-meta", Integer.toString(missing));
    }
  }

  private static void setOverridable(S3Call call, String header, String stored) {
    String override = call.query("response-" + header.toLowerCase(Locale.ROOT));
    if (override != null && call.identity().isAnonymous()) {
      throw S3Error.INVALID_REQUEST.exception("An anonymous request cannot override headers");
    }
    String value = override == null ? stored : override;
    if (!value.isEmpty()) {
      call.setHeader(header, value);
    }
  }

  /** Sets the tag count, retention and legal hold, as far as the caller may see them. */
  static void describeProtected(S3Call call, Rows view, Manifest manifest) {
    S3Action getTags =
        call.versionId().isEmpty()
            ? S3Action.GET_OBJECT_TAGGING
            : S3Action.GET_OBJECT_VERSION_TAGGING;
    if (manifest.getTagsCount() > 0 && call.isAllowed(view, call.access(getTags))) {
      call.setHeader("x-amz-tagging-count", Integer.toString(manifest.getTagsCount()));
    }
    Retention retention = manifest.getRetention();
    if (retention.getMode() != Retention.Mode.NONE
        && call.isAllowed(view, call.access(S3Action.GET_OBJECT_RETENTION))) {
      call.setHeader("x-amz-object-lock-mode", retention.getMode().name());
      call.setHeader(
          "x-amz-object-lock-retain-until-date", XmlWriter.timestamp(retention.getUntilMillis()));
    }
    if (manifest.hasLegalHold()
        && call.isAllowed(view, call.access(S3Action.GET_OBJECT_LEGAL_HOLD))) {
      call.setHeader("x-amz-object-lock-legal-hold", manifest.getLegalHold() ? "ON" : "OFF");
    }
  }

  static List<LifecycleRule> lifecycleRules(Rows view, String bucket) {
    BucketConfig config = ObjectQueries.config(view, bucket, BucketConfig.Kind.LIFECYCLE);
    return config == null ? List.of() : config.getRulesList();
  }

  /** Says when the current version expires, if a rule applies to it. */
  static void setExpiration(S3Call call, List<LifecycleRule> rules, Manifest manifest) {
    var expiry = Lifecycle.expiration(rules, call.key(), manifest);
    if (expiry != null) {
      call.setHeader(
          "x-amz-expiration",
          "expiry-date=\"%s\", rule-id=\"%s\""
              .formatted(HttpDates.format(expiry.millis()), UriText.encodePath(expiry.ruleId())));
    }
  }

  /** Sets the version id, unless the version was written without versioning. */
  static void setVersion(S3Call call, Manifest manifest) {
    if (manifest.getIsVersioned()) {
      call.setHeader("x-amz-version-id", Manifests.versionId(manifest));
    }
  }

  static String etag(Manifest manifest) {
    return quoted(Manifests.etag(manifest));
  }

  static String quoted(String etag) {
    return '"' + etag + '"';
  }
}
