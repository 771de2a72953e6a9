package dev.trivet.s3import;

import dev.trivet.s3import.ListingPage.CommonPrefix;
import dev.trivet.s3import.ListingPages.Overlap;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * Lists a bucket prefix by prefix, in overlapping pages. That finds the keys which a server skips
 * in a plain listing because it walks a tree in another order than S3's. Not thread-safe.
 */
final class PrefixWalk {
  /** Each level keeps pages in memory, so a deeper prefix is listed with all that is below it. */
  private static final int MAX_DEPTH = 8;

  private final SourceBucket bucket;
  private final int pageSize;
  private final Overlap overlap;
  private long prefixesLeft;

  /**
   * @param maxPrefixes each prefix costs a request, so one whose longer prefixes would exceed this
   *     number is listed with all that is below it
   */
  PrefixWalk(SourceBucket bucket, int pageSize, Overlap overlap, long maxPrefixes) {
    this.bucket = bucket;
    this.pageSize = pageSize;
    this.overlap = overlap;
    this.prefixesLeft = maxPrefixes;
  }

  void forEach(Consumer<SourceVersion> action) throws IOException {
    var _ = walk("", 0, action);
  }

  /** Returns whether the prefix has anything. */
  private boolean walk(String prefix, int depth, Consumer<SourceVersion> action)
      throws IOException {
    ListingPages pages = new ListingPages(bucket, prefix, depth < MAX_DEPTH, pageSize, overlap);
    ListingPage page = pages.next();
    if (page.prefixes().size() > Math.max(prefixesLeft, 0)) {
      pages = new ListingPages(bucket, prefix, false, pageSize, overlap);
      page = pages.next();
    }
    boolean hasAny = false;
    while (true) {
      hasAny |= !page.isEmpty();
      page.entries().forEach(action);
      prefixesLeft -= page.prefixes().size();
      for (CommonPrefix directory : page.prefixes()) {
        // Ceph does not encode the prefixes of a listing of versions, although it says so.
        if (!descend(prefix, directory.name(), depth, action)
            && !directory.sent().equals(directory.name())) {
          var _ = descend(prefix, directory.sent(), depth, action);
        }
      }
      if (!pages.hasNext()) {
        return hasAny;
      }
      page = pages.next();
    }
  }

  private boolean descend(
      String parent, String directory, int depth, Consumer<SourceVersion> action)
      throws IOException {
    return depth < MAX_DEPTH
        && directory.startsWith(parent)
        && directory.length() > parent.length()
        && walk(directory, depth + 1, action);
  }
}
