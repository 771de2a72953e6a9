package dev.trivet.backup;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import dev.trivet.backup.internal.ContentReader;
import dev.trivet.backup.internal.SavedIndex;
import dev.trivet.backup.internal.SavedSection;
import dev.trivet.backup.internal.transfer.BackupCalls;
import dev.trivet.backup.internal.transfer.ChunkReader;
import dev.trivet.backup.internal.transfer.Spool;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Sections;
import dev.trivet.backup.repository.Workers;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.retry.RetryPolicy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.internal.Internal;
import dev.trivet.localio.internal.DiskMap;
import dev.trivet.proto.backup.AddExtent;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.CancelRestore;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.RestoreChunk;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.RestorePlan;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.snapshot.SnapshotEnd;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * Restores a backup, or one volume or bucket of it. All files are read and verified before the
 * first row is applied. If one is damaged the job is cancelled, which frees the extents sent so
 * far; after any other failure the job stays, and the next attempt continues it.
 *
 * <p>Files and blobs whose data an incomplete backup lacks come back as they were: they exist, and
 * reading the lost part fails.
 */
public final class RestoreTransfer {
  private static final int IDS_PER_CALL = 4096;
  private static final int EXTENTS_PER_BATCH = 8192;
  private static final Duration BEGIN_LIMIT = Duration.ofMinutes(10);

  /**
   * What to restore.
   *
   * @param kind CLUSTER for everything, and then both names are empty
   */
  public record Target(Section.Kind kind, String sourceName, String name) {
    public static final Target EVERYTHING = new Target(Section.Kind.CLUSTER, "", "");
  }

  private final BackupCalls calls;
  private final Repository repository;
  private final BackupSummary backup;
  private final Target target;
  private final SavedIndex index;
  private final List<SavedSection> sections;

  /** Throws VOLUME_NOT_FOUND or BUCKET_NOT_FOUND if the backup lacks the target's source. */
  public RestoreTransfer(
      TrivetClient client, Repository repository, BackupSummary backup, Target target) {
    this.calls = new BackupCalls(client);
    this.repository = repository;
    this.backup = backup;
    this.target = target;
    this.index = repository.openIndex(backup);
    this.sections = index.sections().stream().filter(each -> isWanted(each.section())).toList();
    if (sections.isEmpty()) {
      Section wanted =
          Section.newBuilder().setKind(target.kind()).setName(target.sourceName()).build();
      ErrorCode code =
          target.kind() == Section.Kind.VOLUME
              ? ErrorCode.VOLUME_NOT_FOUND
              : ErrorCode.BUCKET_NOT_FOUND;
      throw code.exception("backup " + backup.getId() + " has no " + Sections.describe(wanted));
    }
  }

  private boolean isEverything() {
    return target.kind() == Section.Kind.CLUSTER;
  }

  private boolean isWanted(Section section) {
    return isEverything()
        || (section.getKind() == target.kind() && section.getName().equals(target.sourceName()));
  }

  public RestoreReport run() {
    return run(0);
  }

  /** A restore of everything also raises the revision by this much, and compacts the history. */
  @Internal
  public RestoreReport run(long revisionBump) {
    RestoreReport.Builder report = RestoreReport.newBuilder().setBackupId(backup.getId());
    try (Spool spool = new Spool();
        ContentReader reader = repository.reader()) {
      RestoreJob job = begin();
      try {
        fetchChunks(reader, spool);
        report.setSentBytes(sendExtents(job.getId(), reader));
      } catch (TrivetException e) {
        throw e.code() == ErrorCode.REPOSITORY_DAMAGED ? cancelled(job, e) : e;
      }
      applyChunks(job, reader, spool);
      if (isEverything()) {
        // Before the last step, which may turn authentication on.
        report.setUnusableAccessKeys(calls.countUnusableAccessKeys());
      }
      SnapshotEnd end =
          isEverything()
              ? index.end().toBuilder().setRevisionBump(revisionBump).build()
              : SnapshotEnd.getDefaultInstance();
      var _ = calls.restore(RestoreStep.newBuilder().setJob(job.getId()).setFinish(end));
    }
    for (SavedSection saved : sections) {
      SectionIndex each = saved.header();
      Section section = each.getSection();
      report.addSections(
          isEverything() ? section : section.toBuilder().setName(target.name()).build());
      report.addAllLostNames(each.getLostNamesList());
      report.setLostTotal(report.getLostTotal() + each.getLostTotal());
    }
    return report.build();
  }

  /** Gives up an interrupted restore of the target. */
  public void cancel() {
    cancel(begin());
  }

  private void cancel(RestoreJob job) {
    var _ =
        calls.restore(
            RestoreStep.newBuilder()
                .setJob(job.getId())
                .setCancel(CancelRestore.getDefaultInstance()));
  }

  private TrivetException cancelled(RestoreJob job, TrivetException damage) {
    try {
      cancel(job);
      return damage.code().exception(damage.getMessage() + "; nothing was restored", damage);
    } catch (TrivetException e) {
      return damage
          .code()
          .exception(
              damage.getMessage() + "; the restore was not cancelled: " + e.getMessage(), damage);
    }
  }

  private RestoreJob begin() {
    RestorePlan.Builder plan =
        RestorePlan.newBuilder()
            .setKind(target.kind())
            .setName(target.name())
            .setSourceName(target.sourceName())
            .setHead(index.head());
    RetryPolicy patience = new RetryPolicy(BEGIN_LIMIT, false);
    while (true) {
      RestoreJob job = calls.restore(RestoreStep.newBuilder().setBegin(plan));
      if (job.getId() != 0) {
        return job;
      }
      patience.pauseOrThrow(
          ErrorCode.TOO_MANY_REQUESTS.exception("an earlier restore is still being removed"));
    }
  }

  private FluentIterable<SectionIndex> parts(Function<MetadataFile, byte[]> source) {
    return FluentIterable.from(sections).transformAndConcat(each -> each.parts(source));
  }

  /**
   * Verifies all chunks. Those that do not fit into the spool are read again when they are applied.
   */
  private void fetchChunks(ContentReader reader, Spool spool) {
    Function<MetadataFile, byte[]> fetch =
        file -> {
          repository.progress().expect(file.getSizeBytes());
          byte[] payload = reader.read(file);
          var _ = spool.offer(file, payload);
          repository.progress().advance(file.getSizeBytes());
          return payload;
        };
    Workers.drain(
        parts(fetch).transformAndConcat(SectionIndex::getChunksList),
        chunk -> {
          var _ = fetch.apply(chunk);
        });
  }

  /** Returns the bytes that the job lacked. */
  public long sendExtents(long job, ContentReader reader) {
    try (DiskMap sizes = new DiskMap()) {
      long bytes = 0;
      for (SectionIndex part : parts(reader::read)) {
        Set<ByteString> lost = Set.copyOf(part.getLostExtentsList());
        List<ExtentSize> missing = findMissing(job, part.getExtentsList());
        Workers.forEach(
            missing.stream().filter(extent -> lost.contains(extent.getId())).toList(),
            extent -> addLost(job, extent));
        for (ExtentSize extent : missing) {
          if (!lost.contains(extent.getId())
              && sizes.update(extent.getId(), _ -> DiskMap.bytes(extent.getSizeBytes())) == null) {
            bytes += extent.getSizeBytes();
          }
        }
      }
      repository.progress().expect(bytes);
      Iterable<ExtentSize> extents =
          Iterables.transform(
              sizes,
              each ->
                  ExtentSize.newBuilder()
                      .setId(each.key())
                      .setSizeBytes(DiskMap.number(each.value()))
                      .build());
      for (List<ExtentSize> batch : Iterables.partition(extents, EXTENTS_PER_BATCH)) {
        reader.readEach(batch, (extent, pieces) -> sendExtent(job, extent, pieces));
      }
      return bytes;
    }
  }

  private List<ExtentSize> findMissing(long job, List<ExtentSize> extents) {
    Set<ByteString> missing = new HashSet<>();
    for (List<ExtentSize> some : Lists.partition(extents, IDS_PER_CALL)) {
      missing.addAll(calls.findMissing(job, some.stream().map(ExtentSize::getId).toList()));
    }
    return extents.stream().filter(extent -> missing.contains(extent.getId())).toList();
  }

  private void addLost(long job, ExtentSize extent) {
    AddExtent.Builder lost =
        AddExtent.newBuilder().setSourceId(extent.getId()).setExtent(extent.toBuilder().clearId());
    var _ = calls.restore(RestoreStep.newBuilder().setJob(job).setAddExtent(lost));
  }

  private void sendExtent(long job, ExtentSize extent, IntFunction<byte[]> pieces) {
    AtomicLong counted = new AtomicLong();
    var _ =
        BackupCalls.retrying(
            () -> {
              repository.progress().advance(-counted.getAndSet(0));
              return calls.writeExtent(
                  job,
                  extent,
                  piece -> {
                    byte[] payload = pieces.apply(piece);
                    counted.addAndGet(payload.length);
                    repository.progress().advance(payload.length);
                    return payload;
                  });
            });
  }

  private void applyChunks(RestoreJob job, ContentReader reader, Spool spool) {
    Function<MetadataFile, byte[]> source = file -> spool.get(file, reader::read);
    long sequence = 0;
    for (SavedSection section : sections) {
      for (MetadataFile chunk :
          FluentIterable.from(section.parts(source))
              .transformAndConcat(SectionIndex::getChunksList)) {
        if (sequence >= job.getNextSequence()) {
          RestoreChunk.Builder step =
              RestoreChunk.newBuilder()
                  .setSequence(sequence)
                  .setSection(section.section())
                  .setRows(ChunkReader.parse(source.apply(chunk)));
          var _ = calls.restore(RestoreStep.newBuilder().setJob(job.getId()).setChunk(step));
        }
        sequence++;
      }
    }
  }
}
