package dev.trivet.files.cache;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * One pass over a directory, in the order of its names. It returns each name that exists throughout
 * exactly once, and it ends although names are added meanwhile. A step returns the rest of the pass
 * as a new object, so one that fails or is abandoned can be repeated. Thread-safe.
 *
 * <p>The first batch holds all of a small directory, and an unchanged large one is read page by
 * page. When names are added, a <em>scout</em> reads ahead, a page for each, so it reaches the end.
 * It notes the names that it sees in a Bloom filter. The pass then skips the names that the scout
 * has not seen, and stops where the scout did. An error of the filter only shows a new name.
 */
public final class Listing {
  /** Bounds the work of one call. */
  static final int MAX_SCOUTED_PAGES = 64;

  /** About what the C library fetches from ext4 at once. */
  private static final int FIRST_NAMES = 1024;

  /** 512 KiB. After 100,000 names it lets 0.2% of the new ones pass, and after a million 14%. */
  private static final int FILTER_BITS = 1 << 22;

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /** A directory. */
  public interface Source {
    /** May block. */
    NamePage list(ByteString after);

    /** Grows with each name that is added, and may grow without one. Does not block. */
    long additions();
  }

  /** The next names, which are empty at the end, and the rest of the pass. */
  public record Batch(List<DirectoryName> names, Listing rest) {}

  /** The last name that was returned or skipped. */
  private ByteString position;

  /** The filter has the names after the position, up to this one. */
  private ByteString scoutedTo;

  /** Null until the scout starts. The steps of a pass share it, and only set bits. */
  private @Nullable AtomicLongArray filter;

  private boolean hasBegun;

  /** Whether the pass ends at {@code scoutedTo}. */
  private boolean hasEnd;

  private long knownAdditions;

  /**
   * @param after empty to begin with the first name
   */
  public Listing(ByteString after) {
    this.position = after;
    this.scoutedTo = after;
  }

  /** Only such a copy is changed, before it is returned. */
  private Listing(Listing other) {
    position = other.position;
    scoutedTo = other.scoutedTo;
    filter = other.filter;
    hasBegun = other.hasBegun;
    hasEnd = other.hasEnd;
    knownAdditions = other.knownAdditions;
  }

  /** May block. */
  public Batch next(Source source) {
    Listing rest = new Listing(keepAhead(source));
    return new Batch(rest.read(source), rest);
  }

  /**
   * Reads ahead if names were added. The sooner this follows an addition, the fewer new names are
   * listed. May block.
   */
  public Listing keepAhead(Source source) {
    long additions = source.additions();
    if (hasEnd || additions == knownAdditions) {
      return this;
    }
    Listing rest = new Listing(this);
    rest.knownAdditions = additions;
    if (hasBegun) {
      // The count starts again with a new session.
      rest.scout(source, Math.min(Math.abs(additions - knownAdditions), MAX_SCOUTED_PAGES));
    }
    return rest;
  }

  /** Whether additions no longer matter. */
  public boolean hasEnd() {
    return hasEnd;
  }

  private List<DirectoryName> read(Source source) {
    List<DirectoryName> names = new ArrayList<>();
    while (names.size() < (hasBegun ? 1 : FIRST_NAMES)
        && !(hasEnd && ORDER.compare(position, scoutedTo) >= 0)) {
      NamePage page = source.list(position);
      page.names().stream().filter(each -> mayBeOld(each.name())).forEach(names::add);
      position = lastOf(page, position);
      if (page.isLast()) {
        hasEnd = true;
        scoutedTo = position;
      }
    }
    hasBegun = true;
    return names;
  }

  private void scout(Source source, long pages) {
    if (filter == null) {
      filter = new AtomicLongArray(FILTER_BITS / Long.SIZE);
    }
    for (int i = 0; i < pages && !hasEnd; i++) {
      ByteString after = ORDER.compare(position, scoutedTo) > 0 ? position : scoutedTo;
      NamePage page = source.list(after);
      for (DirectoryName each : page.names()) {
        for (int bit : bitsOf(each.name())) {
          filter.accumulateAndGet(bit / Long.SIZE, 1L << bit, (old, added) -> old | added);
        }
      }
      scoutedTo = lastOf(page, after);
      hasEnd = page.isLast();
    }
  }

  private boolean mayBeOld(ByteString name) {
    AtomicLongArray seen = filter;
    return (seen == null || ORDER.compare(name, scoutedTo) > 0)
        ? !hasEnd
        : Arrays.stream(bitsOf(name))
            .allMatch(bit -> (seen.get(bit / Long.SIZE) & (1L << bit)) != 0);
  }

  private static int[] bitsOf(ByteString name) {
    long hash = Hashing.murmur3_128().hashBytes(name.asReadOnlyByteBuffer()).asLong();
    return new int[] {Math.floorMod(hash, FILTER_BITS), Math.floorMod(hash >> 32, FILTER_BITS)};
  }

  private static ByteString lastOf(NamePage page, ByteString otherwise) {
    return page.names().isEmpty() ? otherwise : page.names().getLast().name();
  }
}
