package dev.trivet.files.queue;

import static java.util.Objects.requireNonNull;

import dev.trivet.api.QuietLog;
import dev.trivet.errors.TrivetException;
import dev.trivet.journal.HolderService;
import dev.trivet.journal.JournalHolder;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalPosition;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** A real holder and its service, on a node that lags and crashes. Checks each of its responses. */
final class ModelNode {
  final long id;
  final String name;
  final ModelDisk disk;

  /** Its disk is lost. A replacement is another member. */
  boolean isGone;

  boolean hasLostData;

  private final List<LogState> log;
  private int applied;
  private JournalHolder holder;
  private HolderService service;

  /** The calls that have determined the holder's private state. */
  private final Set<List<Object>> calls = new LinkedHashSet<>();

  // By epoch. Only the checks use them, so they survive a crash.
  private final Map<Long, Long> acknowledged = new TreeMap<>();
  private final Set<Long> reported = new TreeSet<>();

  ModelNode(long id, List<LogState> log) {
    this.id = id;
    this.name = "node " + id;
    this.disk = new ModelDisk(id);
    this.log = log;
    boot();
  }

  /** The store goes back as far as possible; {@link Event#APPLY} reaches the later states. */
  private void boot() {
    applied = 0;
    calls.clear();
    holder = new JournalHolder(disk, () -> view().journals);
    service =
        new HolderService(
            holder,
            () -> view().journals,
            new QuietLog() {
              @Override
              public CompletableFuture<Long> readBarrier() {
                catchUp();
                return CompletableFuture.completedFuture(view().journals.index());
              }
            });
  }

  void start() {
    try {
      service.catchUp();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  int applied() {
    return applied;
  }

  LogState view() {
    return log.get(applied);
  }

  void catchUp() {
    applied = log.size() - 1;
  }

  void addSteps(List<Step> steps) {
    if (applied < log.size() - 1) {
      steps.add(new Step(Event.APPLY, name, "applies a command", () -> applied++));
    }
    if (!calls.isEmpty()) {
      steps.add(new Step(Event.TRIM, name, "trims", this::trim));
    }
    steps.add(
        new Step(
            Event.FAIL_SYNC,
            name,
            "will not finish its next sync",
            () -> disk.failsNextSync = true));
    steps.add(new Step(Event.CRASH, name, "is killed", this::boot));
    if (disk.hasUnsynced()) {
      steps.add(
          new Step(
              Event.CRASH, name, "loses a write in a power cut", () -> crash(disk::loseUnsynced)));
      steps.add(
          new Step(
              Event.CRASH, name, "tears a write in a power cut", () -> crash(disk::tearUnsynced)));
    }
  }

  void loseSegment() {
    hasLostData = true;
    crash(disk::loseFirstSegment);
  }

  void loseDisk() {
    hasLostData = true;
    isGone = true;
  }

  private void crash(Runnable damage) {
    damage.run();
    boot();
  }

  private void trim() {
    holder.trim();
    calls.add(List.of("trim", applied));
  }

  /** Returns whether the holder acknowledges the entries. */
  boolean append(JournalAppend request) {
    if (isGone) {
      return false;
    }
    long epoch = request.getEpoch();
    long last = request.getFirst() + request.getEntriesCount() - 1;
    disk.writing = new ModelDisk.Range(epoch, request.getFirst(), last);
    try {
      service.append(request, () -> {});
    } catch (TrivetException _) {
      calls.add(List.of("rejected", applied));
      return false;
    }
    calls.add(List.of(disk.writing, applied));
    Invariant.TAIL_FOLLOWS_SEAL.require(
        !reported.contains(epoch), "an append is acknowledged after the tail was reported");
    Invariant.ACKNOWLEDGED_IS_SYNCED.require(
        hasSynced(lastCommitted(epoch), last),
        "an acknowledged entry is neither synced nor committed");
    acknowledged.merge(epoch, last, Math::max);
    return true;
  }

  /** An epoch's newest row in the log, which this node may not have applied. */
  private JournalRecord lastCommitted(long epoch) {
    long volumeId = requireNonNull(view().unclosed()).getVolumeId();
    return log.reversed().stream()
        .map(state -> state.journals.find(volumeId, epoch))
        .filter(Objects::nonNull)
        .findFirst()
        .orElseThrow();
  }

  /** Empty if the holder fails, as the leader takes it. */
  JournalTail tail(JournalPosition position) {
    if (isGone) {
      return JournalTail.getDefaultInstance();
    }
    boolean wasStarted = holder.isStarted();
    List<JournalTail> responses = new ArrayList<>();
    service.readTail(
        position,
        new StreamObserver<>() {
          @Override
          public void onNext(JournalTail tail) {
            responses.add(tail);
          }

          @Override
          public void onError(Throwable rejection) {}

          @Override
          public void onCompleted() {}
        });
    if (!wasStarted) {
      calls.add(List.of("start", applied));
    }
    responses.forEach(tail -> check(position, tail));
    return responses.isEmpty() ? JournalTail.getDefaultInstance() : responses.getFirst();
  }

  private void check(JournalPosition position, JournalTail tail) {
    reported.add(position.getEpoch());
    JournalRecord journal = requireNonNull(view().unclosed());
    Invariant.TAIL_FOLLOWS_SEAL.require(
        journal.getState() == JournalRecord.State.SEALED,
        "a tail is reported before the seal is applied");
    boolean hasMore =
        lastAcknowledged(journal) > Math.max(position.getApplied(), journal.getApplied());
    Invariant invariant =
        hasLostData ? Invariant.LOSS_IS_NOT_END : Invariant.ONLY_APPLIED_IS_DISCARDED;
    invariant.require(
        !(tail.getIsEnd() && hasMore), "the end is reported before an acknowledged entry");
  }

  void checkDisk(JournalRecord journal) {
    Invariant.ONLY_APPLIED_IS_DISCARDED.require(
        hasLostData || hasSynced(journal, lastAcknowledged(journal)),
        "an acknowledged entry was overwritten");
  }

  private long lastAcknowledged(JournalRecord journal) {
    return acknowledged.getOrDefault(journal.getEpoch(), 0L);
  }

  private boolean hasSynced(JournalRecord journal, long last) {
    for (long entry = journal.getApplied() + 1; entry <= last; entry++) {
      if (!disk.hasSynced(journal.getEpoch(), entry)) {
        return false;
      }
    }
    return true;
  }

  void describe(List<Object> state) {
    Collections.addAll(
        state,
        name,
        isGone,
        hasLostData,
        applied,
        holder.isStarted(),
        calls,
        acknowledged,
        reported);
    disk.describe(state);
  }
}
