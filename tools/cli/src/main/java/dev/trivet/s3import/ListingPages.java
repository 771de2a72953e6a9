package dev.trivet.s3import;

import static dev.trivet.transfer.ObjectListing.KEY_ORDER;
import static java.util.Objects.requireNonNull;

import dev.trivet.backup.storage.S3Rejection;
import dev.trivet.backup.storage.S3Request;
import dev.trivet.s3import.ListingPage.Marker;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads one listing of the source, with two pages in memory. It fails instead of going round in
 * circles. Not thread-safe.
 */
final class ListingPages {
  private static final int MAX_PAGE_BYTES = 16 << 20;
  private static final int MAX_REPEATED_PAGES = 3;

  /** A server may send empty pages while it passes over deleted keys. */
  private static final int MAX_EMPTY_PAGES = 10_000;

  /** How much of a page is requested again with the next one. */
  enum Overlap {
    /** Nothing: the listing follows the server's markers. */
    NONE,
    /** The last key. The listing then depends on keys alone, not on the server's markers. */
    ONE_KEY,
    HALF_A_PAGE
  }

  private final SourceBucket bucket;
  private final S3Request request;
  private Overlap overlap;

  /** Null after the last page. */
  private @Nullable Marker marker = Marker.START;

  /** The greatest key that an overlapping page was requested after. */
  private String overlapKey = "";

  private ListingPage previous = new ListingPage(List.of(), List.of(), true, null);
  private int pagesWithoutNewKeys;

  /** Brent's cycle detection: the last page with news whose number is a power of two. */
  private ListingPage checkpoint = previous;

  private long pagesWithNewKeys;

  /**
   * @param byPrefix whether the keys below a further slash are reported as one common prefix
   */
  ListingPages(SourceBucket bucket, String prefix, boolean byPrefix, int size, Overlap overlap) {
    S3Request list = S3Request.of(bucket.name());
    this.bucket = bucket;
    this.overlap = overlap;
    // XML cannot carry every character of a key, so listings are requested in URL encoding.
    this.request =
        (bucket.hasVersions() ? list.with("versions") : list.with("list-type", "2"))
            .with("encoding-type", "url")
            .with("prefix", prefix)
            .with("delimiter", byPrefix ? "/" : "")
            .with("max-keys", Integer.toString(size));
  }

  boolean hasNext() {
    return marker != null;
  }

  /** The next page, without what the one before it had. */
  ListingPage next() throws IOException {
    Marker sent = requireNonNull(marker);
    ListingPage page = fetch(sent);
    ListingPage fresh = page.without(previous);
    if (!page.isEmpty()) {
      previous = page;
    }
    requireProgress(page, fresh);
    if (page.isTruncated()) {
      marker = following(page, fresh);
      require(marker != null && !marker.equals(sent));
    } else {
      marker = null;
    }
    return fresh;
  }

  /**
   * After the last page, asks whether anything follows it all the same. If so, the listing
   * continues.
   */
  void doubtEnd() throws IOException {
    Marker end = afterLastEntry(previous);
    if (marker != null || end == null) {
      return;
    }
    ListingPage fresh;
    try {
      fresh = fetch(end).without(previous);
    } catch (S3Rejection _) {
      return; // The server did not ask for this marker, so it need not accept it.
    }
    if (!fresh.isEmpty() && KEY_ORDER.compare(fresh.names().getFirst(), end.key()) >= 0) {
      marker = end;
    }
  }

  private ListingPage fetch(Marker after) throws IOException {
    S3Request page =
        bucket.hasVersions()
            ? request.with("key-marker", after.key()).with("version-id-marker", after.versionId())
            : request.with("start-after", after.key()).with("continuation-token", after.token());
    return ListingPage.parse(
        bucket.source().get(page, response -> response.text(MAX_PAGE_BYTES)), bucket);
  }

  private @Nullable Marker following(ListingPage page, ListingPage fresh) {
    if (fresh.isEmpty() && !page.isEmpty()) {
      overlap = Overlap.NONE; // The server ignores a marker that is not its own.
    }
    List<String> names = overlap == Overlap.NONE ? List.of() : page.names();
    if (names.size() > 1) {
      String key = names.get(overlap == Overlap.ONE_KEY ? names.size() - 2 : names.size() / 2 - 1);
      if (KEY_ORDER.compare(key, overlapKey) > 0) {
        overlapKey = key;
        return Marker.after(key);
      }
    }
    return page.next() != null ? page.next() : afterLastEntry(page);
  }

  private static @Nullable Marker afterLastEntry(ListingPage page) {
    if (page.entries().isEmpty()) {
      return null;
    }
    SourceVersion last = page.entries().getLast();
    return new Marker(last.key(), last.id().getVersionId(), "");
  }

  private void requireProgress(ListingPage page, ListingPage fresh) throws IOException {
    if (fresh.isEmpty()) {
      require(++pagesWithoutNewKeys < (page.isEmpty() ? MAX_EMPTY_PAGES : MAX_REPEATED_PAGES));
      return;
    }
    pagesWithoutNewKeys = 0;
    require(
        !fresh.entries().equals(checkpoint.entries())
            || !fresh.prefixes().equals(checkpoint.prefixes()));
    if (Long.bitCount(++pagesWithNewKeys) == 1) {
      checkpoint = fresh;
    }
  }

  private static void require(boolean isAdvancing) throws IOException {
    if (!isAdvancing) {
      throw new IOException("the source's listing is incomplete, and does not advance");
    }
  }
}
