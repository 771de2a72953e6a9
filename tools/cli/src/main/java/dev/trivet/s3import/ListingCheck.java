package dev.trivet.s3import;

import dev.trivet.proto.blobs.ImportSource;
import dev.trivet.s3import.Inventory.Listing;
import java.io.IOException;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the listings which versions a key has, and whether the import is complete. It is if
 * at least two listings show every version that is older than the import and still exists. A
 * version that only one shows means that the others skip entries, and then all of them may have
 * skipped the same. Versions that are written or deleted meanwhile prove nothing. Thread-safe.
 */
final class ListingCheck {
  /** Names that a wrong encoding or a normalized path turns into others. */
  private static final Pattern FRAGILE_NAME =
      Pattern.compile("[%+ \\ufffd\\p{Cntrl}]|^/|//|(^|/)\\.\\.?(/|$)");

  private final SourceBucket bucket;
  private final Set<Listing> finished;
  private final Listing last;
  private final long startMillis;
  private final AtomicLong changedKeys = new AtomicLong();
  private final AtomicLong skippedKeys = new AtomicLong();
  private final AtomicLong unconfirmedKeys = new AtomicLong();
  private final AtomicReference<@Nullable String> unconfirmedExample = new AtomicReference<>();

  /**
   * @param finished the listings of all versions that have reached their end
   * @param start the source's time before the first listing
   */
  ListingCheck(SourceBucket bucket, Set<Listing> finished, Instant start) {
    this.bucket = bucket;
    this.finished = finished;
    this.last = Collections.max(finished);
    this.startMillis = start.toEpochMilli();
  }

  /** The versions on which the listings agree, newest first; null if they differ. */
  @Nullable List<SourceVersion> agreed(Inventory.Key key) {
    List<SourceVersion> versions = shownBy(key, last);
    boolean isAgreed =
        finished.stream().allMatch(listing -> shownBy(key, listing).equals(versions))
            && shownBy(key, Listing.CURRENT).stream()
                .allMatch(current -> !versions.isEmpty() && isSame(current, versions.getFirst()));
    return isAgreed ? versions : null;
  }

  /** Asks the source about this key alone, and returns its versions, newest first. */
  List<SourceVersion> lookUp(Inventory.Key key) throws IOException {
    Map<String, SourceVersion> found = new LinkedHashMap<>();
    bucket.versionsOf(key.name()).forEach(each -> found.put(each.id().getVersionId(), each));
    Map<Listing, List<SourceVersion>> shown = new EnumMap<>(Listing.class);
    key.shown().keySet().forEach(listing -> shown.put(listing, shownBy(key, listing)));
    List<SourceVersion> current = shownBy(key, Listing.CURRENT);
    shown.remove(Listing.CURRENT);

    // This listing can skip, too.
    Map<String, SourceVersion> others = new LinkedHashMap<>();
    shown
        .values()
        .forEach(list -> list.forEach(each -> others.put(each.id().getVersionId(), each)));
    for (SourceVersion version : others.values()) {
      if (!found.containsKey(version.id().getVersionId()) && bucket.has(version)) {
        found.put(version.id().getVersionId(), version);
      }
    }
    List<SourceVersion> versions = SourceVersion.newestFirst(found.values());
    if (versions.isEmpty() && shown.containsKey(last)) {
      requireDeleted(key.name());
    }
    if (!current.isEmpty()
        && (versions.isEmpty() || versions.getFirst().isDeleteMarker())
        && bucket.current().has(current.getFirst())) {
      if (versions.isEmpty() && key.name().endsWith("/") && current.getFirst().sizeBytes() == 0) {
        return current; // SeaweedFS keeps such an object as a directory, which has no versions.
      }
      throw new IOException("the source has this object, but does not list its version");
    }
    count(key.name(), versions, shown, current);
    return versions;
  }

  /**
   * The versions of a key after the source has denied one of them.
   *
   * @throws IOException the given failure, if the source still lists the same
   */
  List<SourceVersion> afterChange(String key, List<SourceVersion> listed, IOException failure)
      throws IOException {
    List<SourceVersion> versions = bucket.versionsOf(key);
    if (SourceVersion.ids(versions).equals(SourceVersion.ids(listed))) {
      throw failure;
    }
    if (versions.isEmpty()) {
      requireDeleted(key);
    }
    changedKeys.incrementAndGet();
    return versions;
  }

  /** A key that is listed under a wrong name looks just like one that was deleted since. */
  private static void requireDeleted(String key) throws IOException {
    if (FRAGILE_NAME.matcher(key).find()) {
      throw new IOException(
          "the source has listed it, but has no such key: it was deleted meanwhile, or the source"
              + " alters the characters of its name");
    }
  }

  private void count(
      String key,
      List<SourceVersion> versions,
      Map<Listing, List<SourceVersion>> shown,
      List<SourceVersion> current) {
    Map<ImportSource, Integer> listings = new HashMap<>();
    shown
        .values()
        .forEach(list -> list.forEach(each -> listings.merge(each.id(), 1, Integer::sum)));
    boolean isSkipped = false;
    boolean isUnconfirmed = false;
    for (SourceVersion version : versions) {
      if (version.id().getModifiedMillis() < startMillis) {
        int count = listings.getOrDefault(version.id(), 0);
        boolean isCurrent = current.stream().anyMatch(each -> isSame(each, version));
        isSkipped |= count < finished.size();
        isUnconfirmed |= count + (isCurrent ? 1 : 0) < 2;
      }
    }
    if (isUnconfirmed) {
      unconfirmedKeys.incrementAndGet();
      unconfirmedExample.compareAndSet(null, key);
    } else if (isSkipped) {
      skippedKeys.incrementAndGet();
    } else if (finished.stream()
        .anyMatch(listing -> !shown.getOrDefault(listing, List.of()).equals(versions))) {
      changedKeys.incrementAndGet();
    }
  }

  /** Call it after the last key. */
  void conclude(ImportReport report) {
    if (changedKeys.get() > 0) {
      report.note(
          "%s changed during the import, at %d of its keys; repeat it once the writers have stopped"
              .formatted(bucket.name(), changedKeys.get()));
    }
    if (skippedKeys.get() > 0) {
      report.note(
          "a listing of %s skipped %d of its keys, which two other listings showed"
              .formatted(bucket.name(), skippedKeys.get()));
    }
    if (unconfirmedKeys.get() > 0) {
      report.fail(
          "bucket " + bucket.name(),
          new IOException(
              ("the copy may be incomplete, because the source's listings skip entries: no two of"
                      + " them show all versions of %d of the keys, such as '%s'")
                  .formatted(unconfirmedKeys.get(), unconfirmedExample.get())));
    }
  }

  private static List<SourceVersion> shownBy(Inventory.Key key, Listing listing) {
    List<SourceVersion> versions = key.shown().getOrDefault(listing, List.of());
    return versions.size() < 2
        ? versions
        : SourceVersion.newestFirst(new LinkedHashSet<>(versions));
  }

  /** A listing of current objects has no version ids. */
  private static boolean isSame(SourceVersion current, SourceVersion version) {
    return !version.isDeleteMarker() && current.id().getEtag().equals(version.id().getEtag());
  }
}
