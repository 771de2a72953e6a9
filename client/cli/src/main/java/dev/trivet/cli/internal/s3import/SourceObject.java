package dev.trivet.cli.internal.s3import;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNullElse;

import com.google.protobuf.ByteString;
import dev.trivet.cli.internal.transfer.ResumableUpload;
import dev.trivet.client.BlobSource;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.Retention;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.Tag;

/**
 * The attributes and the content of one version at the source. Every read requires the listed ETag.
 */
final class SourceObject {
  private static final List<String> STORED_HEADERS =
      List.of(
          "cache-control",
          "content-disposition",
          "content-encoding",
          "content-language",
          "expires");
  private static final Pattern MULTIPART_ETAG =
      Pattern.compile("\\p{XDigit}{32}-([1-9][0-9]{0,3}|10000)");

  private final S3Source source;
  private final SourceVersion version;
  private final HeadObjectRequest request;
  private final HeadObjectResponse head;

  private SourceObject(
      S3Source source, SourceVersion version, HeadObjectRequest request, HeadObjectResponse head) {
    this.source = source;
    this.version = version;
    this.request = request;
    this.head = head;
  }

  static SourceObject read(SourceListing bucket, SourceVersion version) throws IOException {
    HeadObjectRequest request =
        HeadObjectRequest.builder()
            .bucket(bucket.bucket())
            .key(version.key())
            .versionId(bucket.hasVersions() ? version.id().getVersionId() : null)
            .build();
    HeadObjectResponse head = bucket.source().call(s3 -> s3.headObject(request));
    String listed = version.id().getEtag();
    if ((head.eTag() != null && !head.eTag().contains(listed))
        || (head.contentLength() != null && head.contentLength() != version.sizeBytes())) {
      throw new IOException("it has changed at the source since it was listed");
    }
    return new SourceObject(bucket.source(), version, request, head);
  }

  SourceVersion version() {
    return version;
  }

  /** The ETag of an encrypted object may look like an MD5 without being one. */
  boolean isEncrypted() {
    return head.serverSideEncryptionAsString() != null;
  }

  /** Reads the attributes, and reports those that Trivet does not have. */
  ObjectAttributes attributes(Consumer<String> omitted) throws IOException {
    ObjectAttributes.Builder attributes =
        ObjectAttributes.newBuilder().setContentType(header("content-type")).putAllTags(tags());
    head.metadata()
        .forEach(
            (name, value) -> attributes.putMetadata(name.toLowerCase(Locale.ROOT), decoded(value)));
    STORED_HEADERS.stream()
        .filter(name -> !header(name).isEmpty())
        .forEach(name -> attributes.putHeaders(name, header(name)));
    Instant until = head.objectLockRetainUntilDate();
    if (until != null && until.isAfter(Instant.now())) {
      attributes
          .getRetentionBuilder()
          .setUntilMillis(until.toEpochMilli())
          .setMode(
              "COMPLIANCE".equalsIgnoreCase(head.objectLockModeAsString())
                  ? Retention.Mode.COMPLIANCE
                  : Retention.Mode.GOVERNANCE);
    }
    if ("ON".equalsIgnoreCase(head.objectLockLegalHoldStatusAsString())) {
      attributes.setLegalHold(true);
    }
    reportOmissions(omitted);
    return attributes.build();
  }

  private void reportOmissions(Consumer<String> omitted) {
    if (isEncrypted()) {
      omitted.accept("server-side encryption of objects: they are stored unencrypted");
    }
    if (!requireNonNullElse(head.storageClassAsString(), "STANDARD").equals("STANDARD")) {
      omitted.accept("the storage class " + head.storageClassAsString());
    }
    if (head.websiteRedirectLocation() != null) {
      omitted.accept("website redirects of objects");
    }
    if (head.missingMeta() != null) {
      omitted.accept("metadata that the source cannot send as headers");
    }
  }

  /** Not every server counts the tags in its response to HEAD, so they are always requested. */
  private Map<String, String> tags() throws IOException {
    Map<String, String> tags = new TreeMap<>();
    try {
      for (Tag tag :
          source
              .call(
                  s3 ->
                      s3.getObjectTagging(
                          get ->
                              get.bucket(request.bucket())
                                  .key(request.key())
                                  .versionId(request.versionId())))
              .tagSet()) {
        tags.put(tag.key(), requireNonNullElse(tag.value(), ""));
      }
    } catch (IOException e) {
      boolean isUnsupported = e instanceof S3Source.Rejected rejected && rejected.isAbsence();
      if (!isUnsupported || header("x-amz-tagging-count").matches("[1-9].*")) {
        throw new IOException("cannot read its tags: " + e.getMessage(), e);
      }
    }
    return tags;
  }

  /**
   * The sizes of the parts in which it was uploaded; empty if they are unknown or Trivet cannot use
   * them.
   */
  List<Long> partSizes() throws IOException {
    Matcher etag = MULTIPART_ETAG.matcher(version.id().getEtag());
    int count = etag.matches() ? Integer.parseInt(etag.group(1)) : 0;
    List<Long> sizes = new ArrayList<>();
    for (int number = 1; number <= count; number++) {
      HeadObjectRequest ofPart = request.toBuilder().partNumber(number).build();
      HeadObjectResponse part;
      try {
        part = source.call(s3 -> s3.headObject(ofPart));
      } catch (S3Source.Rejected _) {
        return List.of(); // The server cannot address parts, or their numbers have gaps.
      }
      long size = requireNonNullElse(part.contentLength(), 0L);
      if (!Objects.equals(part.partsCount(), count)
          || (number < count && size < ResumableUpload.MIN_PART_BYTES)) {
        return List.of();
      }
      sizes.add(size);
    }
    return sizes.stream().mapToLong(Long::longValue).sum() == version.sizeBytes()
        ? sizes
        : List.of();
  }

  BlobSource range(long offset, long length) {
    GetObjectRequest get =
        GetObjectRequest.builder()
            .bucket(request.bucket())
            .key(request.key())
            .versionId(request.versionId())
            .ifMatch(head.eTag())
            .build();
    return () -> new RangeStream(source, get, version.sizeBytes(), offset, offset + length);
  }

  private String header(String name) {
    return decoded(head.sdkHttpResponse().firstMatchingHeader(name).orElse(""));
  }

  /** The HTTP client reads headers as Latin-1, but servers pass on the UTF-8 that a writer sent. */
  private static String decoded(String value) {
    ByteString bytes = ByteString.copyFrom(value, ISO_8859_1);
    return bytes.isValidUtf8() ? bytes.toStringUtf8() : value;
  }
}
