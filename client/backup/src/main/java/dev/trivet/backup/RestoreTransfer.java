package dev.trivet.backup;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Sections;
import dev.trivet.backup.repository.Workers;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.retry.RetryPolicy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.AddExtent;
import dev.trivet.proto.backup.BackupIndex;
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
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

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
  private final BackupIndex index;
  private final List<SectionIndex> sections;

  /** Throws VOLUME_NOT_FOUND or BUCKET_NOT_FOUND if the backup lacks the target's source. */
  public RestoreTransfer(
      TrivetClient client, Repository repository, BackupSummary backup, Target target) {
    this.calls = new BackupCalls(client);
    this.repository = repository;
    this.backup = backup;
    this.target = target;
    this.index = repository.index(backup);
    this.sections =
        index.getSectionsList().stream().filter(each -> isWanted(each.getSection())).toList();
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
    RestoreReport.Builder report = RestoreReport.newBuilder().setBackupId(backup.getId());
    try (Spool spool = new Spool()) {
      RestoreJob job = begin();
      try {
        fetchChunks(spool);
        report.setSentBytes(sendExtents(job.getId()));
      } catch (TrivetException e) {
        throw e.code() == ErrorCode.REPOSITORY_DAMAGED ? cancelled(job, e) : e;
      }
      applyChunks(job, spool);
      if (isEverything()) {
        // Before the last step, which may turn authentication on.
        report.setUnusableAccessKeys(calls.countUnusableAccessKeys());
      }
      SnapshotEnd end = isEverything() ? index.getEnd() : SnapshotEnd.getDefaultInstance();
      var _ = calls.restore(RestoreStep.newBuilder().setJob(job.getId()).setFinish(end));
    }
    for (SectionIndex each : sections) {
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
            .setHead(index.getHead());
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

  private void fetchChunks(Spool spool) {
    List<MetadataFile> chunks =
        sections.stream().flatMap(each -> each.getChunksList().stream()).distinct().toList();
    repository.progress().expect(chunks.stream().mapToLong(MetadataFile::getSizeBytes).sum());
    Workers.forEach(
        chunks,
        chunk -> {
          spool.put(chunk, repository.read(chunk));
          repository.progress().advance(chunk.getSizeBytes());
        });
  }

  /** Returns the bytes that the job lacked. */
  private long sendExtents(long job) {
    Map<ByteString, ExtentSize> all = new LinkedHashMap<>();
    sections.forEach(
        each -> each.getExtentsList().forEach(extent -> all.put(extent.getId(), extent)));
    List<ByteString> ids = List.copyOf(all.keySet());
    List<ExtentSize> missing = new ArrayList<>();
    for (int at = 0; at < ids.size(); at += IDS_PER_CALL) {
      calls
          .findMissing(job, ids.subList(at, Math.min(ids.size(), at + IDS_PER_CALL)))
          .forEach(id -> missing.add(requireNonNull(all.get(id))));
    }
    Set<ByteString> lost = new HashSet<>();
    sections.forEach(each -> lost.addAll(each.getLostExtentsList()));
    Workers.forEach(
        missing.stream().filter(extent -> lost.contains(extent.getId())).toList(),
        extent -> addLost(job, extent));
    missing.removeIf(extent -> lost.contains(extent.getId()));
    long bytes = missing.stream().mapToLong(ExtentSize::getSizeBytes).sum();
    repository.progress().expect(bytes);
    Workers.forEach(missing, extent -> sendExtent(job, extent));
    return bytes;
  }

  private void addLost(long job, ExtentSize extent) {
    AddExtent.Builder lost =
        AddExtent.newBuilder().setSourceId(extent.getId()).setExtent(extent.toBuilder().clearId());
    var _ = calls.restore(RestoreStep.newBuilder().setJob(job).setAddExtent(lost));
  }

  private void sendExtent(long job, ExtentSize extent) {
    AtomicLong counted = new AtomicLong();
    var _ =
        BackupCalls.retrying(
            () -> {
              repository.progress().advance(-counted.getAndSet(0));
              return calls.writeExtent(
                  job,
                  extent,
                  piece -> {
                    byte[] payload = repository.read(piece);
                    counted.addAndGet(payload.length);
                    repository.progress().advance(payload.length);
                    return payload;
                  });
            });
  }

  private void applyChunks(RestoreJob job, Spool spool) {
    long sequence = 0;
    for (SectionIndex section : sections) {
      for (MetadataFile chunk : section.getChunksList()) {
        if (sequence >= job.getNextSequence()) {
          RestoreChunk.Builder step =
              RestoreChunk.newBuilder()
                  .setSequence(sequence)
                  .setSection(section.getSection())
                  .setRows(ChunkReader.parse(spool.get(chunk)));
          var _ = calls.restore(RestoreStep.newBuilder().setJob(job.getId()).setChunk(step));
        }
        sequence++;
      }
    }
  }
}
