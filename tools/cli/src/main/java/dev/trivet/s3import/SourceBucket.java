package dev.trivet.s3import;

import dev.trivet.backup.storage.S3Rejection;
import dev.trivet.backup.storage.S3Request;
import dev.trivet.s3import.ListingPages.Overlap;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A bucket of the source. Thread-safe.
 *
 * @param hasVersions whether it is listed with its versions, and read by version id
 * @param hasLocks whether it is known to have object lock
 */
record SourceBucket(S3Source source, String name, boolean hasVersions, boolean hasLocks) {
  private static final int LOOKUP_ENTRIES = 100;

  /** SeaweedFS replaces these with U+FFFD in a listing of versions. */
  private static final Pattern NOT_IN_XML = Pattern.compile("[\\p{Cntrl}&&[^\\t\\n\\r\\x7f]]");

  /** The same bucket, as far as its current versions go. */
  SourceBucket current() {
    return new SourceBucket(source, name, false, hasLocks);
  }

  S3Request request(SourceVersion version) {
    return S3Request.of(name + "/" + version.key())
        .with("versionId", hasVersions ? version.id().getVersionId() : "");
  }

  /** Lists one key again, and returns its versions, newest first. */
  List<SourceVersion> versionsOf(String key) throws IOException {
    String replaced = NOT_IN_XML.matcher(key).replaceAll("\ufffd");
    List<SourceVersion> versions = new ArrayList<>();
    ListingPages pages = new ListingPages(this, key, true, LOOKUP_ENTRIES, Overlap.NONE);
    boolean hasPassed = false;
    while (!hasPassed && pages.hasNext() && versions.size() <= SourceVersion.MAX_PER_KEY) {
      ListingPage page = pages.next();
      for (SourceVersion each : page.entries()) {
        if (each.key().equals(key) || each.key().equals(replaced)) {
          versions.add(
              new SourceVersion(
                  key, each.id(), each.sizeBytes(), each.isDeleteMarker(), each.isLatest()));
        }
      }
      hasPassed = page.names().stream().anyMatch(name -> name.length() > key.length());
    }
    return SourceVersion.newestFirst(versions);
  }

  /** Asks for the version itself, so the result does not depend on a listing. */
  boolean has(SourceVersion version) throws IOException {
    try {
      var _ = source.head(request(version));
      return true;
    } catch (S3Rejection e) {
      return switch (e.status()) {
        case 405 -> version.isDeleteMarker();
        case 404, 501 -> false;
        default -> throw e;
      };
    }
  }
}
