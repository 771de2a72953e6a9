package dev.trivet.api.scrub;

import dev.trivet.common.ByteRanges;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.extents.Scrubber;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.proto.scrub.AffectedData;
import dev.trivet.proto.scrub.ScrubReport;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.RangeFilter;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One scrub of this node: its metadata, then every referenced extent of its partitions. A damaged
 * copy is set aside and fetched again as after any read; the pass waits for that, and names what
 * remains affected.
 *
 * <p>One thread runs it; {@link #report} is thread-safe.
 */
final class ScrubPass {
  private static final int MAX_PROBLEMS = 100;
  private static final int MAX_AFFECTED = 1_000;
  private static final int MAX_TEXT_CHARS = 2_000;

  /** More bad extents are counted as missing, but neither awaited nor traced to their files. */
  private static final int MAX_BAD_EXTENTS = 100_000;

  private static final int PAGE = 500;
  private static final ByteRanges EVERYTHING = ByteRanges.upTo(Long.MAX_VALUE);

  /** The wait for repairs ends when none has succeeded for so many polls. */
  private static final int IDLE_POLLS = 40;

  private static final Duration POLL = Duration.ofMillis(250);

  private final Store store;
  private final ExtentStorage extents;
  private final Scrubber scrubber;
  private final long bytesPerSecond;
  private final ScrubReport.Builder report;
  private final Set<ExtentId> bad = new HashSet<>();
  private volatile ScrubReport published;

  ScrubPass(
      Store store,
      ExtentStorage extents,
      Scrubber scrubber,
      long bytesPerSecond,
      ScrubReport start) {
    this.store = store;
    this.extents = extents;
    this.scrubber = scrubber;
    this.bytesPerSecond = bytesPerSecond;
    this.report = start.toBuilder();
    this.published = start;
  }

  /** The findings so far. */
  ScrubReport report() {
    return published;
  }

  void run() throws InterruptedException {
    // Read first: opening a second view could wait for a snapshot that waits for the first.
    Predicate<ExtentId> share = extents.share();
    scan(rows -> checkMetadata(rows, share));
    checkExtents();
    awaitRepairs();
    if (!bad.isEmpty()) {
      Map<ExtentId, ByteRanges> lost = lost();
      report.setMissingExtents(report.getMissingExtents() + bad.size()).setLostExtents(lost.size());
      scan(rows -> nameAffected(rows, lost));
    }
    published = report.build();
  }

  /** While a standby merges an update, its views differ from what is hashed and counted. */
  private void scan(Consumer<Rows> work) throws InterruptedException {
    while (true) {
      try (ReadView view = store.view()) {
        if (!StandbyState.isMerging(view)) {
          work.accept(new PacedRows(view, store, scrubber::isServingCommits));
          break;
        }
      }
      Thread.sleep(POLL);
    }
    published = report.build();
  }

  private void checkMetadata(Rows rows, Predicate<ExtentId> share) {
    if (!ReadView.matchesStateHash(rows)) {
      problem("the store's rows do not match its state hash");
    }
    try {
      StoredData.check(rows, this::problem);
    } catch (CancellationException e) {
      throw e;
    } catch (IllegalStateException | IllegalArgumentException e) {
      problem("the metadata cannot be read: " + e.getMessage());
    }
    List<ExtentId> page = ObjectQueries.referencedExtents(rows, null, PAGE);
    while (!page.isEmpty()) {
      report.setTotalExtents(report.getTotalExtents() + page.stream().filter(share).count());
      page = ObjectQueries.referencedExtents(rows, page.getLast(), PAGE);
    }
  }

  private void problem(String text) {
    report.setProblemCount(report.getProblemCount() + 1);
    if (report.getProblemsCount() < MAX_PROBLEMS) {
      report.addProblems(shortened(text));
    }
  }

  private void checkExtents() throws InterruptedException {
    for (List<ExtentId> page = page(null); !page.isEmpty(); page = page(page.getLast())) {
      scrubber.verifyAll(
          page.stream().filter(extents.share()).toList(), bytesPerSecond, this::count);
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }

  private void count(ExtentId id, OptionalLong bytes) {
    if (bytes.isPresent()) {
      report.setCheckedBytes(report.getCheckedBytes() + bytes.getAsLong());
    } else if (bad.size() < MAX_BAD_EXTENTS) {
      bad.add(id);
    } else {
      report.setMissingExtents(report.getMissingExtents() + 1);
    }
    published = report.setCheckedExtents(report.getCheckedExtents() + 1).build();
  }

  private List<ExtentId> page(@Nullable ExtentId after) {
    try (ReadView view = store.view()) {
      return ObjectQueries.referencedExtents(view, after, PAGE);
    }
  }

  private void awaitRepairs() throws InterruptedException {
    for (int idle = 0; !bad.isEmpty() && idle < IDLE_POLLS; idle++) {
      Thread.sleep(POLL);
      // A partition may have moved away during the pass.
      bad.removeIf(extents.share().negate());
      if (bad.removeIf(this::isRepaired)) {
        idle = 0;
      }
    }
    bad.removeIf(id -> !isReferenced(id));
  }

  /** A file that could not be read, or not be set aside, is still present: so read it again. */
  private boolean isRepaired(ExtentId id) {
    if (!extents.isHere(id) || scrubber.verify(id, bytesPerSecond).isEmpty()) {
      return false;
    }
    published = report.setRepairedExtents(report.getRepairedExtents() + 1).build();
    return true;
  }

  private boolean isReferenced(ExtentId id) {
    try (ReadView view = store.view()) {
      ExtentRecord record = ObjectQueries.extent(view, id);
      return record != null && record.getReferences() > 0;
    }
  }

  /**
   * The lost bytes of each extent that has any. Nothing counts as lost while a member that may hold
   * it does not respond.
   */
  private Map<ExtentId, ByteRanges> lost() {
    Map<ExtentId, ByteRanges> lost = new HashMap<>();
    Set<ExtentId> withoutIntactCopy = new HashSet<>(bad);
    try {
      withoutIntactCopy.removeAll(extents.sizes(bad).keySet());
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.UNREACHABLE) {
        throw e;
      }
      return lost;
    }
    Set<ExtentId> damaged = extents.damaged();
    for (ExtentId id : withoutIntactCopy) {
      ByteRanges ranges = damaged.contains(id) ? search(id) : EVERYTHING;
      if (ranges.count() > 0) {
        lost.put(id, ranges);
      }
    }
    return lost;
  }

  private ByteRanges search(ExtentId id) {
    ExtentRecord record;
    try (ReadView view = store.view()) {
      record = ObjectQueries.extent(view, id);
    }
    try {
      return record == null ? ByteRanges.NONE : extents.lostRanges(id, record.getSizeBytes());
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.EXTENT_UNAVAILABLE && e.code() != ErrorCode.INVALID_RANGE) {
        throw e;
      }
      // The cleaner has emptied it meanwhile, or a member has stopped responding.
      return isReferenced(id) ? EVERYTHING : ByteRanges.NONE;
    }
  }

  /** In an extent with lost bytes, only the users of those are affected. */
  private void nameAffected(Rows rows, Map<ExtentId, ByteRanges> lost) {
    RangeFilter isLost =
        (id, offset, length) -> lost.getOrDefault(id, ByteRanges.NONE).overlaps(offset, length);
    Set<AffectedData> listed = new HashSet<>();
    if (!lost.isEmpty()) {
      StoredData.forEachUserOfRanges(rows, isLost, user -> list(user, true, listed));
    }
    StoredData.forEachUserOfRanges(
        rows,
        (id, offset, length) ->
            lost.containsKey(id) ? isLost.test(id, offset, length) : bad.contains(id),
        user -> {
          report.setAffectedTotal(report.getAffectedTotal() + 1);
          list(user, false, listed);
        });
  }

  private void list(AffectedData.Builder user, boolean isLost, Set<AffectedData> listed) {
    if (listed.size() < MAX_AFFECTED
        && listed.add(user.setName(shortened(user.getName())).build())) {
      report.addAffected(user.setIsLost(isLost));
    }
  }

  private static String shortened(String text) {
    return text.length() <= MAX_TEXT_CHARS ? text : text.substring(0, MAX_TEXT_CHARS) + "...";
  }
}
