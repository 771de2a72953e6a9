package dev.trivet.s3import;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import com.google.common.hash.Hashing;
import dev.trivet.backup.storage.S3Rejection;
import dev.trivet.proto.blobs.ImportSource;
import dev.trivet.s3import.ListingPages.Overlap;
import dev.trivet.transfer.SortedNames;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What several different listings show of a bucket. Servers skip entries without an error, so no
 * single listing is trusted. The entries are sorted by key in temporary files, and {@link
 * ListingCheck} then compares the listings key by key. Not thread-safe.
 *
 * <p>All listings end before anything is copied, because a version that turned up later could not
 * be inserted below the newer ones of its key.
 */
final class Inventory implements AutoCloseable {
  /** The listings, in the order in which they run. Their pages end at different entries. */
  enum Listing {
    /** Only of a bucket with versions: its current objects, through the other S3 operation. */
    CURRENT,
    /** The entire bucket, by the server's markers. */
    PLAIN,
    /** A {@link PrefixWalk}. */
    BY_PREFIX,
    /** Only if the others differ: another walk, with a wide overlap. */
    DECIDING
  }

  /**
   * What the listings show of a key.
   *
   * @param shown the key's versions in each listing that has any, in the server's order
   */
  record Key(String name, Map<Listing, List<SourceVersion>> shown) {
    int entries() {
      return shown.values().stream().mapToInt(List::size).sum();
    }
  }

  /** The second listing enters this many prefixes, and one more for so many entries. */
  private static final int MIN_PREFIXES = 100;

  private static final int ENTRIES_PER_PREFIX = 20;
  private static final String END_OF_KEY = "\0\0";

  private final SourceBucket bucket;
  private final int pageSize;
  private final ImportReport report;
  private final SortedNames records = new SortedNames();
  private final Set<Listing> finished = EnumSet.noneOf(Listing.class);
  private final List<IOException> failures = new ArrayList<>();

  private interface Lister {
    void forEach(Consumer<SourceVersion> action) throws IOException;
  }

  /** Sums of hashes, which do not depend on the order of a listing. */
  private static final class Digest {
    long entries;
    long versions;
    long currentKeys;
  }

  Inventory(SourceBucket bucket, int pageSize, ImportReport report) {
    this.pageSize = pageSize;
    this.bucket = bucket;
    this.report = report;
  }

  /**
   * Lists the bucket, and returns the listings that have reached their end.
   *
   * @throws IOException if those are too few to confirm each other
   */
  Set<Listing> take() throws IOException {
    Digest current =
        bucket.hasVersions() ? list(Listing.CURRENT, each -> plain(bucket.current(), each)) : null;
    Digest plain = list(Listing.PLAIN, each -> plain(bucket, each));
    long maxPrefixes = MIN_PREFIXES + plain.entries / ENTRIES_PER_PREFIX;
    Digest byPrefix =
        list(
            Listing.BY_PREFIX,
            new PrefixWalk(bucket, pageSize - 1, Overlap.ONE_KEY, maxPrefixes)::forEach);
    if (!failures.isEmpty()
        || plain.versions != byPrefix.versions
        || (current != null && current.currentKeys != plain.currentKeys)) {
      var _ =
          list(
              Listing.DECIDING,
              new PrefixWalk(bucket, pageSize * 9 / 10 - 1, Overlap.HALF_A_PAGE, Long.MAX_VALUE)
                  ::forEach);
    }
    finished.remove(Listing.CURRENT);
    if (finished.size() < 2) {
      throw S3Rejection.cannotRead(
          "its listing",
          bucket.hasVersions() ? "s3:ListBucketVersions" : "s3:ListBucket",
          failures.getLast());
    }
    for (IOException failure : failures) {
      report.note("one listing of " + bucket.name() + " was replaced: " + failure.getMessage());
    }
    return finished;
  }

  private void plain(SourceBucket listed, Consumer<SourceVersion> action) throws IOException {
    ListingPages pages = new ListingPages(listed, "", false, pageSize, Overlap.NONE);
    while (pages.hasNext()) {
      pages.next().entries().forEach(action);
      pages.doubtEnd();
    }
  }

  private Digest list(Listing listing, Lister lister) {
    Digest digest = new Digest();
    try {
      lister.forEach(version -> {
        records.add(encode(listing, digest.entries++, version));
        digest.versions +=
            hash(version.key() + '\0' + version.id().getVersionId() + version.id().getEtag());
        if (version.isLatest() && !version.isDeleteMarker()) {
          digest.currentKeys += hash(version.key());
        }
        report.showListed(digest.entries);
      });
      finished.add(listing);
    } catch (IOException e) {
      failures.add(e);
    } finally {
      report.showListed(0);
    }
    return digest;
  }

  private static long hash(String text) {
    return Hashing.murmur3_128().hashString(text, UTF_8).asLong();
  }

  /** The keys in S3's order. Call it once, after {@link #take}. */
  Iterator<Key> keys() {
    PeekingIterator<String> sorted = Iterators.peekingIterator(records.sorted());
    return new AbstractIterator<>() {
      @Override
      protected @Nullable Key computeNext() {
        return sorted.hasNext() ? nextKey(sorted) : endOfData();
      }
    };
  }

  private Key nextKey(PeekingIterator<String> sorted) {
    String escaped = sorted.peek().substring(0, sorted.peek().indexOf(END_OF_KEY));
    String start = escaped + END_OF_KEY;
    Key key = new Key(escaped.replace("\0\1", "\0"), new EnumMap<>(Listing.class));
    while (sorted.hasNext() && sorted.peek().startsWith(start)) {
      List<String> fields =
          Splitter.on('\0').limit(7).splitToList(sorted.next().substring(start.length()));
      List<SourceVersion> versions =
          key.shown().computeIfAbsent(Listing.valueOf(fields.getFirst()), _ -> new ArrayList<>());
      if (versions.size() <= SourceVersion.MAX_PER_KEY) {
        versions.add(decode(key.name(), fields));
      }
    }
    return key;
  }

  /** Records sort by key, then by listing, and then by their position in it. */
  private static String encode(Listing listing, long position, SourceVersion version) {
    return version.key().replace("\0", "\0\1")
        + END_OF_KEY
        + String.join(
            "\0",
            listing.name(),
            HexFormat.of().toHexDigits(position, 10),
            (version.isDeleteMarker() ? "D" : "") + (version.isLatest() ? "L" : ""),
            Long.toString(version.sizeBytes()),
            Long.toString(version.id().getModifiedMillis()),
            version.id().getEtag(),
            version.id().getVersionId());
  }

  private SourceVersion decode(String key, List<String> fields) {
    return new SourceVersion(
        key,
        ImportSource.newBuilder()
            .setBucket(bucket.name())
            .setModifiedMillis(Long.parseLong(fields.get(4)))
            .setEtag(fields.get(5))
            .setVersionId(fields.get(6))
            .build(),
        Long.parseLong(fields.get(3)),
        fields.get(2).contains("D"),
        fields.get(2).contains("L"));
  }

  @Override
  public void close() {
    records.close();
  }
}
