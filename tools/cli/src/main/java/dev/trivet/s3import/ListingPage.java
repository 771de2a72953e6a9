package dev.trivet.s3import;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.backup.storage.S3Xml;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.ImportSource;
import dev.trivet.transfer.ObjectListing;
import java.io.IOException;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A response to ListObjectVersions or ListObjectsV2.
 *
 * @param entries in the server's order
 * @param next where the server says to continue; null if it does not
 */
record ListingPage(
    List<SourceVersion> entries,
    List<CommonPrefix> prefixes,
    boolean isTruncated,
    @Nullable Marker next) {
  /** What URL encoding never leaves in a text. */
  private static final Pattern NOT_ENCODED = Pattern.compile("[^!-~]|%(?!\\p{XDigit}{2})");

  /** The place after which a page begins. Parts that are not needed are empty. */
  record Marker(String key, String versionId, String token) {
    static final Marker START = after("");

    /** After all versions of a key. */
    static Marker after(String key) {
      return new Marker(key, "", "");
    }
  }

  /**
   * A common prefix.
   *
   * @param sent as the response spells it, which is the real name if the server did not encode it
   */
  record CommonPrefix(String name, String sent) {}

  static ListingPage parse(String document, SourceBucket bucket) throws IOException {
    S3Xml root = S3Xml.parse(document);
    boolean isTruncated = root.has("IsTruncated", "true");
    if ((!isTruncated && !root.has("IsTruncated", "false"))
        || (bucket.hasVersions() && !root.all("Contents").isEmpty())) {
      throw new IOException("the source's response is not the requested S3 listing");
    }
    boolean isEncoded = root.has("EncodingType", "url");
    List<SourceVersion> entries = new ArrayList<>();
    List<CommonPrefix> prefixes = new ArrayList<>();
    for (S3Xml element : root.children()) {
      switch (element.name()) {
        case "Contents", "Version", "DeleteMarker" ->
            entries.add(entry(element, isEncoded, bucket));
        case "CommonPrefixes" -> {
          for (S3Xml prefix : element.all("Prefix")) {
            prefixes.add(
                new CommonPrefix(
                    isEncoded ? decoded(prefix.text()) : prefix.text(), prefix.text()));
          }
        }
        default -> {}
      }
    }
    String key = root.textOf("NextKeyMarker");
    String token = root.textOf("NextContinuationToken");
    if (isEncoded && !key.isEmpty()) {
      key = keyMarker(key, new ListingPage(entries, prefixes, true, null).names());
    }
    return new ListingPage(
        entries,
        prefixes,
        isTruncated,
        key.isEmpty() && token.isEmpty()
            ? null
            : new Marker(key, root.textOf("NextVersionIdMarker"), token));
  }

  private static SourceVersion entry(S3Xml element, boolean isEncoded, SourceBucket bucket)
      throws IOException {
    String key = element.textOf("Key");
    if (key.isEmpty()) {
      throw new IOException("the source's listing has an entry without a key");
    }
    boolean isMarker = element.name().equals("DeleteMarker");
    String versionId = bucket.hasVersions() ? element.textOf("VersionId") : "";
    return new SourceVersion(
        isEncoded ? decoded(key) : key,
        ImportSource.newBuilder()
            .setBucket(bucket.name())
            .setVersionId(versionId.isEmpty() ? Manifests.NULL_VERSION : versionId)
            .setEtag(isMarker ? "" : element.textOf("ETag").replace("\"", ""))
            .setModifiedMillis(S3Xml.millis(element.textOf("LastModified")))
            .build(),
        isMarker ? 0 : element.numberOf("Size"),
        isMarker,
        !bucket.hasVersions() || element.has("IsLatest", "true"));
  }

  /**
   * Amazon encodes the marker like a key, Ceph does not, and MinIO encodes it after appending a
   * token. The page's last name tells them apart.
   */
  private static String keyMarker(String sent, List<String> names) {
    String last = names.isEmpty() ? "" : names.getLast();
    String decoded = decoded(sent);
    return sent.equals(last) || (sent.startsWith(last) && !decoded.startsWith(last))
        ? sent
        : decoded;
  }

  private static String decoded(String text) {
    return NOT_ENCODED.matcher(text).find() ? text : URLDecoder.decode(text, UTF_8);
  }

  boolean isEmpty() {
    return entries.isEmpty() && prefixes.isEmpty();
  }

  /** The keys and prefixes, in S3's order. */
  List<String> names() {
    return Stream.concat(
            entries.stream().map(SourceVersion::key), prefixes.stream().map(CommonPrefix::name))
        .distinct()
        .sorted(ObjectListing.KEY_ORDER)
        .toList();
  }

  /** What this page has and the other one lacks. */
  ListingPage without(ListingPage other) {
    Set<SourceVersion> oldEntries = new HashSet<>(other.entries);
    Set<CommonPrefix> oldPrefixes = new HashSet<>(other.prefixes);
    return new ListingPage(
        entries.stream().filter(entry -> !oldEntries.contains(entry)).toList(),
        prefixes.stream().filter(each -> !oldPrefixes.contains(each)).toList(),
        isTruncated,
        next);
  }
}
