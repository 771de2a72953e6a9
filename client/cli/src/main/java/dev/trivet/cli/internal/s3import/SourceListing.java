package dev.trivet.cli.internal.s3import;

import static java.util.Objects.requireNonNullElse;

import com.google.common.base.Strings;
import dev.trivet.cli.internal.transfer.ObjectListing;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.ImportSource;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.model.DeleteMarkerEntry;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Lists a bucket of the source key by key, with one page in memory. Thread-safe. */
record SourceListing(S3Source source, String bucket, boolean hasVersions) {
  /** Of a key that has more, only this many and one further version are kept, the newest first. */
  static final int MAX_VERSIONS = 20_000;

  private static final int LOOKUP_KEYS = 10;

  /** Servers list versions newest first, and a stable sort keeps that order among equal times. */
  private static final Comparator<SourceVersion> NEWEST_FIRST =
      Comparator.comparing(SourceVersion::isLatest)
          .thenComparingLong(version -> version.id().getModifiedMillis())
          .thenComparing(SourceVersion::isDeleteMarker)
          .reversed();

  /** Passes the versions of each key, newest first. The order of the keys is the server's. */
  void forEachKey(Consumer<List<SourceVersion>> action) throws IOException {
    if (hasVersions) {
      listVersions(action);
      return;
    }
    String token = null;
    while (true) {
      ListObjectsV2Request request = objects().continuationToken(token).build();
      ListObjectsV2Response page = source.call(s3 -> s3.listObjectsV2(request));
      for (S3Object object : page.contents()) {
        action.accept(
            List.of(
                new SourceVersion(
                    object.key(),
                    id(null, object.eTag(), object.lastModified()),
                    requireNonNullElse(object.size(), 0L),
                    false,
                    true)));
      }
      if (!isTruncated(page.isTruncated())) {
        return;
      }
      requireProgress(
          page.nextContinuationToken() != null && !page.nextContinuationToken().equals(token));
      token = page.nextContinuationToken();
    }
  }

  /** Whether a request of its own confirms that the source has no version of a key. */
  boolean lacks(String key) throws IOException {
    List<String> keys = new ArrayList<>();
    boolean hasMore;
    if (hasVersions) {
      ListObjectVersionsResponse page =
          source.call(
              s3 -> s3.listObjectVersions(versions().prefix(key).maxKeys(LOOKUP_KEYS).build()));
      entries(page).forEach(entry -> keys.add(entry.key()));
      hasMore = isTruncated(page.isTruncated());
    } else {
      ListObjectsV2Response page =
          source.call(s3 -> s3.listObjectsV2(objects().prefix(key).maxKeys(LOOKUP_KEYS).build()));
      page.contents().forEach(object -> keys.add(object.key()));
      hasMore = isTruncated(page.isTruncated());
    }
    return !keys.contains(key) && !(keys.isEmpty() && hasMore);
  }

  private void listVersions(Consumer<List<SourceVersion>> action) throws IOException {
    NavigableMap<String, List<SourceVersion>> pending = new TreeMap<>(ObjectListing.KEY_ORDER);
    ListObjectVersionsRequest.Builder request = versions();
    boolean hasMore = true;
    while (hasMore) {
      ListObjectVersionsRequest sent = request.build();
      ListObjectVersionsResponse page = source.call(s3 -> s3.listObjectVersions(sent));
      for (SourceVersion entry : entries(page)) {
        List<SourceVersion> versions = pending.computeIfAbsent(entry.key(), _ -> new ArrayList<>());
        if (versions.size() <= MAX_VERSIONS) {
          versions.add(entry);
        }
      }
      hasMore = isTruncated(page.isTruncated());
      String open = hasMore ? firstOpenKey(page) : null;
      Map<String, List<SourceVersion>> complete = open == null ? pending : pending.headMap(open);
      complete
          .values()
          .forEach(
              versions ->
                  action.accept(versions.stream().distinct().sorted(NEWEST_FIRST).toList()));
      complete.clear();
      request
          .keyMarker(page.nextKeyMarker())
          .versionIdMarker(Strings.emptyToNull(page.nextVersionIdMarker()));
      requireProgress(!hasMore || (page.nextKeyMarker() != null && !request.build().equals(sent)));
    }
  }

  /**
   * No key before this one continues on the next page. The SDK separates delete markers from
   * versions, so the page may have ended with either, and MinIO's marker for the next page is not a
   * key.
   */
  private static String firstOpenKey(ListObjectVersionsResponse page) {
    return Stream.concat(
            page.versions().reversed().stream().limit(1).map(ObjectVersion::key),
            page.deleteMarkers().reversed().stream().limit(1).map(DeleteMarkerEntry::key))
        .min(ObjectListing.KEY_ORDER)
        .orElse("");
  }

  private List<SourceVersion> entries(ListObjectVersionsResponse page) {
    List<SourceVersion> entries = new ArrayList<>();
    for (ObjectVersion each : page.versions()) {
      entries.add(
          new SourceVersion(
              each.key(),
              id(each.versionId(), each.eTag(), each.lastModified()),
              requireNonNullElse(each.size(), 0L),
              false,
              Boolean.TRUE.equals(each.isLatest())));
    }
    for (DeleteMarkerEntry each : page.deleteMarkers()) {
      entries.add(
          new SourceVersion(
              each.key(),
              id(each.versionId(), null, each.lastModified()),
              0,
              true,
              Boolean.TRUE.equals(each.isLatest())));
    }
    return entries;
  }

  private ImportSource id(
      @Nullable String versionId, @Nullable String etag, @Nullable Instant modified) {
    return ImportSource.newBuilder()
        .setBucket(bucket)
        .setVersionId(versionId == null || versionId.isEmpty() ? Manifests.NULL_VERSION : versionId)
        .setEtag(Strings.nullToEmpty(etag).replace("\"", ""))
        .setModifiedMillis(modified == null ? 0 : modified.toEpochMilli())
        .build();
  }

  /** XML cannot carry every character of a key, so listings are requested in URL encoding. */
  private ListObjectsV2Request.Builder objects() {
    return ListObjectsV2Request.builder().bucket(bucket).encodingType(EncodingType.URL);
  }

  private ListObjectVersionsRequest.Builder versions() {
    return ListObjectVersionsRequest.builder().bucket(bucket).encodingType(EncodingType.URL);
  }

  /** The SDK parses any XML, such as a proxy's error page, as an empty listing. */
  private static boolean isTruncated(@Nullable Boolean flag) throws IOException {
    if (flag == null) {
      throw new IOException("the source's response is not an S3 listing");
    }
    return flag;
  }

  private static void requireProgress(boolean isAdvancing) throws IOException {
    if (!isAdvancing) {
      throw new IOException("the source's listing is incomplete, and names no next page");
    }
  }
}
