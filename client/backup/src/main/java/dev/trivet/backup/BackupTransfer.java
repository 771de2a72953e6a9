package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.RepositoryLock;
import dev.trivet.backup.repository.Sections;
import dev.trivet.backup.repository.StoredFile;
import dev.trivet.backup.repository.Workers;
import dev.trivet.backup.storage.Storage;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupIndex;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.snapshot.SnapshotHead;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Makes one backup. It sends only the files that the repository lacks, so it is incremental, and it
 * continues where a killed backup stopped. Extents that the cluster has lost are left out, and the
 * backup is then marked as incomplete.
 */
public final class BackupTransfer {
  /** A file to send, and how to get its payload. */
  private record Upload(StoredFile file, Payload payload) {}

  private interface Payload {
    /** Null if the cluster has lost it. */
    byte @Nullable [] get();
  }

  private final BackupCalls calls;
  private final Repository repository;
  private final Set<ByteString> lost = ConcurrentHashMap.newKeySet();

  private BackupTransfer(BackupCalls calls, Repository repository) {
    this.calls = calls;
    this.repository = repository;
  }

  /**
   * Creates the repository if there is none. A failure to open it also counts as a failed backup.
   */
  public static BackupSummary run(
      TrivetClient client, Storage storage, Repository.Options options) {
    // Fails within the client's timeout if no node is reachable; later calls retry for longer.
    var _ = client.cluster().status();
    BackupCalls calls = new BackupCalls(client);
    return BackupRun.around(
        calls,
        options.progress(),
        () -> {
          Repository repository = Repository.openOrCreate(storage, options);
          BackupSummary backup = new BackupTransfer(calls, repository).transfer();
          new HistoryReport(client, repository).added(backup, options.passphrase() != null);
          return backup;
        });
  }

  private BackupSummary transfer() {
    try (RepositoryLock lock = repository.lockShared();
        Spool spool = new Spool()) {
      BackupIndex rows = BackupCalls.retrying(() -> readRows(spool));
      Map<String, Long> stored = repository.files();
      long sentBytes = send(uploadsOf(rows, spool).values(), stored, lock);
      BackupIndex index = LostData.mark(rows, lost, new ChunkReader(spool::get));
      byte[] indexBytes = index.toByteArray();
      MetadataFile indexFile = repository.describe(indexBytes);
      sentBytes +=
          send(List.of(new Upload(StoredFile.of(indexFile), () -> indexBytes)), stored, lock);

      BackupSummary backup = summaryOf(index).setIndex(indexFile).setSentBytes(sentBytes).build();
      repository.commit(backup, lock);
      LostData.lines(index.getSectionsList()).forEach(repository.progress()::note);
      return backup;
    }
  }

  /** Writes the files that are not stored yet, and returns their size. */
  private long send(Collection<Upload> uploads, Map<String, Long> stored, RepositoryLock lock) {
    List<Upload> needed =
        uploads.stream()
            .filter(each -> stored.getOrDefault(each.file().name(), -1L) != each.file().sizeBytes())
            .toList();
    repository.progress().expect(needed.stream().mapToLong(each -> each.file().sizeBytes()).sum());
    AtomicLong sentBytes = new AtomicLong();
    Workers.forEach(
        needed,
        upload -> {
          lock.requireHeld();
          byte[] payload = upload.payload().get();
          if (payload != null) {
            sentBytes.addAndGet(repository.write(upload.file(), payload));
          }
          repository.progress().advance(upload.file().sizeBytes());
        });
    return sentBytes.get();
  }

  private BackupIndex readRows(Spool spool) {
    BackupIndex.Builder index = BackupIndex.newBuilder();
    Set<ByteString> extentsOfSection = new HashSet<>();
    calls.readRows(
        repository.isEncrypted(),
        part -> {
          switch (part.getKindCase()) {
            case HEAD -> index.setHead(part.getHead());
            case SECTION -> {
              index.addSectionsBuilder().setSection(part.getSection());
              extentsOfSection.clear();
            }
            case CHUNK -> {
              byte[] rows = part.getChunk().getRows().toByteArray();
              MetadataFile chunk = repository.describe(rows);
              spool.put(chunk, rows);
              SectionIndex.Builder section = index.getSectionsBuilder(index.getSectionsCount() - 1);
              section.addChunks(chunk);
              part.getChunk().getExtentsList().stream()
                  .filter(extent -> extentsOfSection.add(extent.getId()))
                  .forEach(section::addExtents);
            }
            case END -> index.setEnd(part.getEnd());
            case KIND_NOT_SET ->
                throw ErrorCode.UNIMPLEMENTED.exception(
                    "the cluster is newer than this command: back it up with its own version");
          }
        });
    if (!index.hasEnd()) {
      throw ErrorCode.INTERNAL.exception("a node's stream of rows ended early");
    }
    return index.build();
  }

  /** By the name of the file. */
  private Map<String, Upload> uploadsOf(BackupIndex index, Spool spool) {
    Map<String, Upload> uploads = new LinkedHashMap<>();
    for (SectionIndex section : index.getSectionsList()) {
      for (MetadataFile chunk : section.getChunksList()) {
        add(uploads, StoredFile.of(chunk), () -> spool.get(chunk));
      }
      for (ExtentSize extent : section.getExtentsList()) {
        long at = 0;
        for (StoredFile piece : StoredFile.piecesOf(extent)) {
          long offset = at;
          add(uploads, piece, () -> readPiece(section.getSection(), extent, offset, piece));
          at += piece.sizeBytes();
        }
      }
    }
    return uploads;
  }

  private byte @Nullable [] readPiece(
      Section section, ExtentSize extent, long offset, StoredFile piece) {
    try {
      return calls.readExtent(extent.getId(), offset, (int) piece.sizeBytes());
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.DATA_LOST) {
        lost.add(extent.getId());
        return null;
      }
      throw e.code()
          .exception("cannot read " + Sections.describe(section) + ": " + e.getMessage(), e);
    }
  }

  private static void add(Map<String, Upload> uploads, StoredFile file, Payload payload) {
    uploads.putIfAbsent(file.name(), new Upload(file, payload));
  }

  private BackupSummary.Builder summaryOf(BackupIndex index) {
    SnapshotHead keys = index.getHead().getKeys();
    List<SectionIndex> sections = index.getSectionsList();
    return BackupSummary.newBuilder()
        .setId(Repository.backupId(keys.getTakenMillis(), Long.hashCode(keys.getId())))
        .setClusterId(keys.getClusterId())
        .setTakenMillis(keys.getTakenMillis())
        .setRevision(keys.getRevision())
        .setKeys(index.getEnd().getKeys())
        .setUsers(keys.getUsers())
        .setVolumes(count(index, Section.Kind.VOLUME))
        .setBuckets(count(index, Section.Kind.BUCKET))
        .setSizeBytes(
            sections.stream()
                .flatMap(section -> StoredFile.allOf(section).stream())
                .distinct()
                .mapToLong(StoredFile::sizeBytes)
                .sum())
        .setLostExtents(lost.size())
        .setLostTotal(sections.stream().mapToLong(SectionIndex::getLostTotal).sum());
  }

  private static int count(BackupIndex index, Section.Kind kind) {
    return (int)
        index.getSectionsList().stream()
            .filter(each -> each.getSection().getKind() == kind)
            .count();
  }
}
