package dev.trivet.backup.repository;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.PruneReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A prune's work on packs: it deletes the unused ones, and copies what is used out of those that
 * are partly unused or small. Each new pack replaces whole old ones, so little free space is
 * needed, and an interruption leaves only duplicates.
 */
final class PackPruner implements AutoCloseable {
  /** So at most four bytes are copied for each that is freed. */
  private static final int MIN_UNUSED_PERCENT = 20;

  /** An older pack is rewritten for any unused byte, which may be deleted data. */
  private static final Duration MAX_AGE = Duration.ofDays(30);

  /** Each backup may add a small pack. They are merged once there are this many. */
  private static final int MAX_SMALL_PACKS = 16;

  private record Source(ByteString id, long sizeBytes, List<PackFile.Member> used) {
    long usedBytes() {
      return bytesOf(used);
    }
  }

  private final Repository repository;
  private final Packs packs;
  private final UsedContent content;

  // By a pack's id: about how many bytes its removal frees.
  private final DiskMap unused = new DiskMap();
  private final DiskMap rewritten = new DiskMap();

  private final AtomicLong removedFiles = new AtomicLong();
  private final AtomicLong removedBytes = new AtomicLong();

  PackPruner(Repository repository, Packs packs, UsedContent content) {
    this.repository = repository;
    this.packs = packs;
    this.content = content;
  }

  /**
   * Chooses the packs, and returns an estimate of what {@link #run} removes.
   *
   * @param nowMillis by the storage's clock
   */
  PruneReport plan(long nowMillis) {
    try (DiskMap small = new DiskMap()) {
      for (Packs.Pack pack : packs.all()) {
        List<PackFile.Member> members = pack.members();
        Source source = sourceOf(pack);
        if (members == null && content.isAnyMissing()) {
          noteDamage(pack.id());
        } else if (members == null || source.used().isEmpty()) {
          unused.put(pack.id(), DiskMap.bytes(pack.sizeBytes()));
        } else {
          long unusedBytes = bytesOf(members) - source.usedBytes();
          boolean isOld = nowMillis - pack.modifiedMillis() > MAX_AGE.toMillis();
          if (100 * unusedBytes >= MIN_UNUSED_PERCENT * bytesOf(members)
              || (isOld && unusedBytes > 0)) {
            rewritten.put(pack.id(), DiskMap.bytes(unusedBytes));
          } else if (pack.sizeBytes() < PackFile.MAX_BYTES / 4
              && members.size() < PackFile.MAX_EXTENTS / 4) {
            small.put(pack.id(), DiskMap.bytes(unusedBytes));
          }
        }
      }
      if (small.size() >= MAX_SMALL_PACKS) {
        small.forEach(pack -> rewritten.put(pack.key(), pack.value()));
      }
    }
    return Pruner.totalOf(Iterables.concat(unused, rewritten));
  }

  /** Returns the packs that were removed, and their size less that of the new ones. */
  PruneReport run(RepositoryLock lock) {
    Workers.forEach(
        unused,
        pack -> {
          replace(List.of(new Source(pack.key(), DiskMap.number(pack.value()), List.of())), lock);
          repository.progress().advance(DiskMap.number(pack.value()));
        });
    unlessUnusable(repository, "some partly unused packs stay", () -> rewrite(lock));
    long freedBytes = Math.max(0, removedBytes.get() - packs.writtenBytes());
    unlessUnusable(repository, "the index of packs is not updated", packs::compactIndex);
    return PruneReport.newBuilder()
        .setRemovedFiles(removedFiles.get())
        .setRemovedBytes(freedBytes)
        .build();
  }

  /** A prune must free what it can on a full disk, and these steps write. */
  static void unlessUnusable(Repository repository, String consequence, Runnable step) {
    try {
      step.run();
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.REPOSITORY_UNUSABLE) {
        throw e;
      }
      repository
          .progress()
          .note("warning: " + consequence + " until the next prune: " + e.getMessage());
    }
  }

  private void rewrite(RepositoryLock lock) {
    List<List<Source>> groups = new ArrayList<>();
    long bytes = 0;
    int extents = 0;
    for (DiskMap.Entry pack : rewritten) {
      Source source = sourceOf(packs.get(pack.key()));
      bytes += source.usedBytes();
      extents += source.used().size();
      if (groups.isEmpty() || bytes > PackFile.MAX_BYTES || extents > PackFile.MAX_EXTENTS) {
        if (groups.size() == Workers.THREADS) {
          Workers.forEach(groups, group -> replace(group, lock));
          groups.clear();
        }
        groups.add(new ArrayList<>());
        bytes = source.usedBytes();
        extents = source.used().size();
      }
      groups.getLast().add(source);
      repository.progress().advance(DiskMap.number(pack.value()));
    }
    Workers.forEach(groups, group -> replace(group, lock));
  }

  private void replace(List<Source> group, RepositoryLock lock) {
    List<PackFile.Frame> frames = new ArrayList<>();
    List<Source> replaced = new ArrayList<>();
    for (Source source : group) {
      List<PackFile.Frame> intact = PackFile.readIntact(repository, source.id(), source.used());
      if (intact.size() == source.used().size()) {
        frames.addAll(intact);
        replaced.add(source);
      } else {
        noteDamage(source.id());
      }
    }
    packs.replace(replaced.stream().map(Source::id).toList(), frames, lock);
    removedFiles.addAndGet(replaced.size());
    removedBytes.addAndGet(replaced.stream().mapToLong(Source::sizeBytes).sum());
  }

  private void noteDamage(ByteString pack) {
    repository
        .progress()
        .note(
            "warning: "
                + PackFile.name(pack)
                + " is damaged and stays; run 'trivet backup verify'");
  }

  private Source sourceOf(Packs.Pack pack) {
    List<PackFile.Member> members = pack.members();
    return new Source(
        pack.id(),
        pack.sizeBytes(),
        members == null
            ? List.of()
            : members.stream().filter(each -> content.contains(each.name(), each.copy())).toList());
  }

  private static long bytesOf(List<PackFile.Member> members) {
    return members.stream().mapToLong(member -> member.copy().length()).sum();
  }

  @Override
  public void close() {
    unused.close();
    rewritten.close();
  }
}
