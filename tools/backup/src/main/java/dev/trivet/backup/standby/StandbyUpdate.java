package dev.trivet.backup.standby;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.backup.RestoreTransfer;
import dev.trivet.backup.format.SavedIndex;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.ContentReader;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.client.TrivetClient;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.standby.ChunkList;
import dev.trivet.proto.standby.FollowedBackup;
import dev.trivet.proto.standby.SealUpdate;
import dev.trivet.proto.standby.StagedChunk;
import dev.trivet.proto.standby.StandbyStatus;
import dev.trivet.proto.standby.StandbyStatus.Phase;
import dev.trivet.proto.standby.StandbyStep;
import dev.trivet.proto.standby.UpdateReport;
import java.util.List;
import java.util.Set;

/**
 * Brings a standby to one backup. It reads the backup's index, and only those chunks and extents
 * that the standby lacks. All progress is in the cluster, so any process can continue an
 * interrupted update.
 */
public final class StandbyUpdate {
  private static final int IDS_PER_CALL = 1024;
  private static final Set<Phase> BUSY =
      Set.of(Phase.DISCARDING, Phase.COMPARING, Phase.MERGING, Phase.RELEASING);

  private record Chunk(ByteString id, Section section, MetadataFile file) {
    static Chunk of(Section section, MetadataFile file) {
      byte[] id =
          Hashing.sha256()
              .newHasher()
              .putBytes(file.getHash().toByteArray())
              .putInt(section.getKindValue())
              .putLong(section.getVolumeId())
              .putString(section.getName(), UTF_8)
              .hash()
              .asBytes();
      return new Chunk(ByteString.copyFrom(id), section, file);
    }
  }

  private final TrivetClient client;
  private final StandbyClient standby;
  private final Repository repository;
  private final BackupSummary backup;
  private final SavedIndex index;

  public StandbyUpdate(TrivetClient client, Repository repository, BackupSummary backup) {
    this.client = client;
    this.standby = new StandbyClient(client);
    this.repository = repository;
    this.backup = backup;
    this.index = repository.openIndex(backup);
  }

  /** Returns once the standby serves the backup. */
  public UpdateReport run() {
    UpdateReport.Builder report = UpdateReport.newBuilder().setBackupId(backup.getId());
    StandbyStatus status = begin();
    if (status.getPhase() != Phase.RECEIVING) {
      return report.build();
    }
    try (ContentReader reader = repository.reader()) {
      long extentBytes =
          new RestoreTransfer(client, repository, backup, RestoreTransfer.Target.EVERYTHING)
              .sendExtents(status.getJob(), reader);
      report.setSentBytes(extentBytes + sendChunks(status.getUpdateNumber(), reader));
    }
    var _ = standby.awaitEndOf(BUSY);
    return report
        .setIsApplied(true)
        .setUnusableAccessKeys(new BackupCalls(client).countUnusableAccessKeys())
        .build();
  }

  private StandbyStatus begin() {
    FollowedBackup.Builder wanted =
        FollowedBackup.newBuilder().setId(backup.getId()).setHead(index.head()).setEnd(index.end());
    wanted.setLogIndex(backup.getLogIndex());
    var _ = BackupCalls.retrying(client.cluster()::requireSupported);
    while (true) {
      StandbyStatus status = standby.send(StandbyStep.newBuilder().setBegin(wanted)).getStatus();
      if (!BUSY.contains(status.getPhase())) {
        return status;
      }
      var _ = standby.awaitEndOf(BUSY);
    }
  }

  /** Also seals the update. Returns the bytes that the standby lacked. */
  private long sendChunks(long update, ContentReader reader) {
    Iterable<Chunk> chunks =
        FluentIterable.from(index.sections())
            .transformAndConcat(section -> chunksOf(section, reader));
    long listed = 0;
    long sentBytes = 0;
    for (List<Chunk> batch : Iterables.partition(chunks, IDS_PER_CALL)) {
      ChunkList.Builder list =
          ChunkList.newBuilder().setOffset(listed).addAllIds(Lists.transform(batch, Chunk::id));
      Set<ByteString> ids =
          Set.copyOf(standby.send(step(update).setList(list)).getMissingIdsList());
      List<Chunk> missing = batch.stream().filter(chunk -> ids.contains(chunk.id())).toList();
      long bytes = missing.stream().mapToLong(chunk -> chunk.file().getSizeBytes()).sum();
      repository.progress().expect(bytes);
      Workers.forEach(missing, chunk -> send(update, chunk, reader.read(chunk.file())));
      listed += batch.size();
      sentBytes += bytes;
    }
    var _ = standby.send(step(update).setSeal(SealUpdate.newBuilder().setChunks(listed)));
    return sentBytes;
  }

  private static Iterable<Chunk> chunksOf(SavedSection section, ContentReader reader) {
    return FluentIterable.from(section.parts(reader::read))
        .transformAndConcat(SectionIndex::getChunksList)
        .transform(file -> Chunk.of(section.section(), file));
  }

  /** One at a time, so that one log entry does not collect the work of several. */
  private synchronized void send(long update, Chunk chunk, byte[] rows) {
    var _ =
        standby.send(
            step(update)
                .setChunk(
                    StagedChunk.newBuilder()
                        .setId(chunk.id())
                        .setSection(chunk.section())
                        .setRows(ChunkReader.parse(rows))));
    repository.progress().advance(rows.length);
  }

  private static StandbyStep.Builder step(long update) {
    return StandbyStep.newBuilder().setUpdateNumber(update);
  }
}
