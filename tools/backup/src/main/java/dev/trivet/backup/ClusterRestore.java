package dev.trivet.backup;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.ContentReader;
import dev.trivet.backup.repository.Progress;
import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.DiskMap;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.RestoreChunk;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.snapshot.SnapshotEnd;
import java.util.List;

/** One attempt at a restore job that has begun. Not thread-safe. */
final class ClusterRestore implements AutoCloseable {
  /** The job has this extent once it has taken rows of a damaged backup. */
  private static final ExtentSize ANY_DAMAGE = Salvage.standInFor(ByteString.EMPTY, 1);

  private final BackupCalls calls;
  private final RestoreJob job;
  private final Salvage salvage;
  private final SalvagedRows rows;
  private final ExtentUpload extents;
  private final Losses losses;

  /** The ids of those that the current section uses. */
  private DiskMap standIns = new DiskMap();

  private boolean isDamaged;
  private long sequence;

  ClusterRestore(
      BackupCalls calls,
      RestoreJob job,
      ContentReader reader,
      Salvage salvage,
      Progress progress,
      Losses losses) {
    this.calls = calls;
    this.job = job;
    this.salvage = salvage;
    this.rows = new SalvagedRows(salvage, progress);
    this.extents = new ExtentUpload(calls, progress, reader, job.getId());
    this.losses = losses;
  }

  /**
   * Reads all files, and sends the extents. Returns the bytes that the job lacked.
   *
   * @throws dev.trivet.errors.TrivetException REPOSITORY_DAMAGED, before a row is applied
   */
  long prepare(List<SavedSection> sections, boolean acceptsDamage) {
    rows.fetch(sections);
    if (!acceptsDamage && !salvage.problems().isEmpty()) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception(salvage.problems().getFirst());
    }
    long sentBytes =
        extents.send(
            FluentIterable.from(sections).filter(this::canApply).transformAndConcat(rows::parts),
            acceptsDamage ? salvage : null);
    requireSameDamage(rows.fingerprint(extents));
    return sentBytes;
  }

  /**
   * The rows that an interrupted attempt has applied fit only the damage that it found. The job
   * remembers that in the ids of two extents, which no row uses.
   */
  private void requireSameDamage(ByteString fingerprint) {
    isDamaged = !fingerprint.isEmpty();
    ExtentSize mark = Salvage.standInFor(fingerprint, 1);
    if (job.getNextSequence() > 0 && (isDamaged ? !extents.has(mark) : extents.has(ANY_DAMAGE))) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception(
          "the repository was damaged or repaired since this restore was interrupted, so it cannot be continued; a restore of everything then needs a new cluster");
    }
    if (isDamaged && job.getNextSequence() == 0) {
      extents.addLost(ANY_DAMAGE);
      extents.addLost(mark);
    }
  }

  /** A volume's rows depend on each other, so only its files can be saved from one with a gap. */
  boolean canApply(SavedSection section) {
    return section.section().getKind() != Section.Kind.VOLUME || !rows.hasGap(section);
  }

  /** Applies a section, names its losses, and returns the end that the restore then needs. */
  SnapshotEnd apply(SavedSection saved, SnapshotEnd end) {
    Section section = saved.section();
    standIns.close();
    standIns = new DiskMap();
    if (!rows.hasGap(saved)) {
      rows.chunks(saved).forEach(chunk -> send(section, extents.redirect(chunk)));
      nameLostData(saved);
    } else if (section.getKind() == Section.Kind.BUCKET) {
      try (SavedBucket bucket = new SavedBucket(section, rows.parts(saved), rows::read)) {
        long takenMillis = job.getPlan().getHead().getKeys().getTakenMillis();
        bucket.salvage(
            takenMillis,
            extents::isDamaged,
            chunk -> send(section, extents.redirect(chunk)),
            losses);
      }
    } else {
      try (SavedKeys keys = new SavedKeys(rows.chunks(saved))) {
        rows.chunks(saved).forEach(chunk -> send(section, keys.withoutHistory(chunk)));
        keys.nameLostKeys(end.getKeys(), losses);
        keys.nameOtherLosses(end, losses);
        return keys.endWithoutHistory(end);
      }
    }
    return end;
  }

  /** Applies further rows of a section, after all others. */
  void applyLast(Section section, RowChunk chunk) {
    send(section, chunk);
  }

  private void nameLostData(SavedSection saved) {
    if (standIns.size() == 0) {
      losses.addAll(saved.header().getLostNamesList(), saved.header().getLostTotal());
      return;
    }
    Iterable<SectionIndex> lost =
        Iterables.transform(
            standIns, each -> SectionIndex.newBuilder().addLostExtents(each.key()).build());
    try (ChunkReader chunks =
        new ChunkReader(file -> extents.redirect(rows.read(file)).toByteArray())) {
      LostData.name(
          saved.section(), Iterables.concat(rows.parts(saved), lost), chunks, losses::add);
    }
  }

  private void send(Section section, RowChunk chunk) {
    if (isDamaged) {
      var _ = RowData.redirect(chunk, (extent, _, _) -> addIfStandIn(extent));
    }
    if (sequence >= job.getNextSequence()) {
      RestoreChunk.Builder step =
          RestoreChunk.newBuilder().setSequence(sequence).setSection(section).setRows(chunk);
      var _ = calls.restore(RestoreStep.newBuilder().setJob(job.getId()).setChunk(step));
    }
    sequence++;
  }

  private ExtentSize addIfStandIn(ExtentSize extent) {
    if (Salvage.isStandIn(extent.getId()) && standIns.add(extent.getId())) {
      extents.addLost(extent);
    }
    return extent;
  }

  @Override
  public void close() {
    rows.close();
    extents.close();
    standIns.close();
  }
}
