package dev.trivet.s3import;

import dev.trivet.backup.storage.S3Rejection;
import dev.trivet.backup.storage.S3Request;
import dev.trivet.backup.storage.S3Response;
import dev.trivet.client.BlobSource;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.transfer.ResumableUpload;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The attributes and the content of one version at the source. Every read requires the listed ETag
 * and size.
 *
 * <p>Some servers decompress an object that has a Content-Encoding unless the request accepts that
 * encoding, and some proxies compress any other object if it does. So a request accepts an encoding
 * only if the object has it.
 */
final class SourceObject {
  /** Up to this size, one request fetches both the headers and the content. */
  private static final int MAX_BUFFERED_BYTES = 256 << 10;

  private static final String ACCEPT_ENCODING = "Accept-Encoding";
  private static final Pattern MULTIPART_ETAG =
      Pattern.compile("\\p{XDigit}{32}-([1-9][0-9]{0,3}|10000)");

  /** The source does not have the version as it has listed it. */
  static final class Changed extends IOException {
    private static final long serialVersionUID = 1;

    private Changed(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }

  private final SourceBucket bucket;
  private final SourceVersion version;
  private final S3Response head;

  /** The content, if it came with the headers. */
  private final byte @Nullable [] buffered;

  private SourceObject(
      SourceBucket bucket, SourceVersion version, S3Response head, byte @Nullable [] buffered) {
    this.bucket = bucket;
    this.version = version;
    this.head = head;
    this.buffered = buffered;
  }

  /**
   * Requests the headers of the version as it is stored.
   *
   * @param wantsContent whether the caller is going to read the content
   */
  static SourceObject read(SourceBucket bucket, SourceVersion version, boolean wantsContent)
      throws IOException {
    boolean buffers =
        wantsContent
            && version.sizeBytes() <= MAX_BUFFERED_BYTES
            && (version.sizeBytes() == 0 || partCount(version) == 0);
    SourceObject object = fetch(bucket, version, buffers, "");
    if (!object.hasListedLength() || object.head.hasWeakEtag()) {
      String stored = object.encoding();
      SourceObject encoded = fetch(bucket, version, buffers, stored.isEmpty() ? "gzip" : stored);
      if (encoded.likeness() > object.likeness()) {
        object = encoded;
      }
    }
    if (object.isListedWithAnotherEtag()) {
      object =
          new SourceObject(
              bucket, version.withEtag(object.head.etag()), object.head, object.buffered);
    }
    requireEtag(object.head, object.version);
    if (object.hasOtherLength()) {
      throw wrongLength(version);
    }
    return object;
  }

  private static SourceObject fetch(
      SourceBucket bucket, SourceVersion version, boolean buffers, String accepted)
      throws IOException {
    S3Request request = bucket.request(version).withHeader(ACCEPT_ENCODING, accepted);
    try {
      return buffers
          ? bucket
              .source()
              .get(
                  request,
                  response ->
                      new SourceObject(
                          bucket, version, response, response.bytes((int) version.sizeBytes())))
          : new SourceObject(bucket, version, bucket.source().head(request), null);
    } catch (S3Rejection e) {
      throw explained(e);
    }
  }

  /** SeaweedFS lists a large null version with an ETag of its chunks, and serves the real one. */
  private boolean isListedWithAnotherEtag() {
    return hasOtherEtag(head, version)
        && bucket.hasVersions()
        && version.id().getVersionId().equals(Manifests.NULL_VERSION)
        && hasListedLength()
        && Instant.ofEpochMilli(version.id().getModifiedMillis())
            .equals(head.time("last-modified"));
  }

  private long length() {
    return buffered != null ? buffered.length : head.length();
  }

  private boolean hasListedLength() {
    return length() == version.sizeBytes();
  }

  private boolean hasOtherLength() {
    return length() >= 0 && !hasListedLength();
  }

  /** The higher, the more likely this response shows the stored bytes. */
  private int likeness() {
    if (hasOtherLength() || hasOtherEtag(head, version)) {
      return 0;
    }
    int ofEtag = head.hasWeakEtag() ? 1 : encoding().isEmpty() ? 2 : 3;
    return ofEtag + (hasListedLength() ? 3 : 0);
  }

  private String encoding() {
    return head.header("content-encoding").replaceAll("[^ -~]", "");
  }

  private static boolean hasOtherEtag(S3Response response, SourceVersion version) {
    return !response.etag().isEmpty() && !response.etag().contains(version.id().getEtag());
  }

  static void requireEtag(S3Response response, SourceVersion version) throws Changed {
    if (hasOtherEtag(response, version)) {
      throw new Changed("it has changed at the source since it was listed", null);
    }
  }

  static IOException wrongLength(SourceVersion version) {
    return new Changed(
        "the source lists it with " + version.sizeBytes() + " bytes, but sends another length",
        null);
  }

  static IOException explained(S3Rejection rejection) {
    return rejection.status() == 404 || rejection.status() == 412
        ? new Changed(String.valueOf(rejection.getMessage()), rejection)
        : rejection;
  }

  SourceVersion version() {
    return version;
  }

  /** The ETag of an encrypted object may look like an MD5 without being one. */
  boolean isEncrypted() {
    return SourceAttributes.isEncrypted(head);
  }

  /** With a key of a key management service, the ETag is never an MD5. */
  boolean hasManagedKey() {
    return head.header("x-amz-server-side-encryption").startsWith("aws:kms");
  }

  /** Reads the attributes, and reports those that Trivet does not have. */
  ObjectAttributes attributes(Consumer<String> omitted) throws IOException {
    return new SourceAttributes(bucket, bucket.request(version), head, omitted).read();
  }

  static int partCount(SourceVersion version) {
    Matcher etag = MULTIPART_ETAG.matcher(version.id().getEtag());
    return etag.matches() ? Integer.parseInt(etag.group(1)) : 0;
  }

  /**
   * The sizes of the parts in which it was uploaded; empty if they are unknown or Trivet cannot use
   * them.
   */
  List<Long> partSizes() throws IOException {
    int count = partCount(version);
    List<Long> sizes = new ArrayList<>();
    for (int number = 1; number <= count; number++) {
      S3Response part;
      try {
        part = headOfPart(number, count);
      } catch (S3Rejection _) {
        return List.of(); // The server cannot address parts, or their numbers have gaps.
      }
      if (!part.header("x-amz-mp-parts-count").equals(Integer.toString(count))
          || part.length() < (number < count ? ResumableUpload.MIN_PART_BYTES : 0)) {
        return List.of();
      }
      sizes.add(part.length());
    }
    return sizes.stream().mapToLong(Long::longValue).sum() == version.sizeBytes()
        ? sizes
        : List.of();
  }

  private S3Response headOfPart(int number, int count) throws IOException {
    S3Request request = storedBytes().with("partNumber", Integer.toString(number));
    S3Response part = bucket.source().head(request);
    if (count > 1
        && part.length() == version.sizeBytes()
        && !part.header("x-amz-mp-parts-count").isEmpty()) {
      // SeaweedFS states the length of a part only in response to GET.
      part = bucket.source().open(request);
      part.abort();
    }
    return part;
  }

  /** All of the content. That of a small object is not requested again. */
  BlobSource content() {
    byte[] bytes = buffered;
    return bytes == null ? range(0, version.sizeBytes()) : () -> new ByteArrayInputStream(bytes);
  }

  /** Each stream of this reads from the source. */
  BlobSource range(long offset, long length) {
    S3Request request =
        storedBytes().withHeader("If-Match", head.hasWeakEtag() ? "" : head.header("etag"));
    return () -> new RangeStream(bucket.source(), request, version, offset, offset + length);
  }

  private S3Request storedBytes() {
    return bucket.request(version).withHeader(ACCEPT_ENCODING, encoding());
  }
}
