package dev.trivet.backup;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import com.google.protobuf.ByteString;
import dev.trivet.backup.format.BackupOrder;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.ContentWriter;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.RepositoryLock;
import dev.trivet.backup.repository.Sections;
import dev.trivet.backup.repository.StoredFile;
import dev.trivet.backup.storage.Storage;
import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.backup.transfer.EarlierRanges;
import dev.trivet.backup.transfer.ScheduleReport;
import dev.trivet.backup.transfer.SliceBounds;
import dev.trivet.backup.transfer.Spool;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.backup.BackupIndex;
import dev.trivet.proto.backup.BackupPart;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.ExportedChunk;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.ReadExtentRequest;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.definitions.Definitions;
import dev.trivet.proto.repository.ChangeMark;
import dev.trivet.proto.repository.RangeStep;
import dev.trivet.proto.snapshot.SnapshotHead;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Makes one backup. It sends only the files that the repository lacks, and takes over the ranges of
 * rows that have not changed since the last backup. It continues where a killed backup stopped.
 * Files and blobs that the cluster has lost are left out, and the backup is then marked as
 * incomplete.
 */
public final class BackupTransfer {
  /** This many chunks or parts of the index wait in memory to be sent together. */
  private static final int BATCH_FILES = 12;

  /** Each attempt leaves out the damage that the earlier ones have found. */
  private static final int MAX_ATTEMPTS = 3;

  /**
   * What the user says about a repository.
   *
   * @param isOffsite it outlives the cluster's servers, wherever it seems to be
   * @param mayBePlain it needs no encryption
   * @param isScheduled nobody watches, so a repository that is gone is not created again
   */
  public record Choices(boolean isOffsite, boolean mayBePlain, boolean isScheduled) {}

  private record Piece(IndexDraft.UsedExtent of, int number, int sizeBytes) {
    long offset() {
      return (long) number * StoredFile.PIECE_BYTES;
    }

    ReadExtentRequest range() {
      return ReadExtentRequest.newBuilder()
          .setId(of.extent().getId())
          .setOffset(offset())
          .setLength(sizeBytes)
          .build();
    }
  }

  private final BackupCalls calls;
  private final Repository repository;
  private final ContentWriter writer;
  private final ExtentSources sources;
  private final ClusterDamage damage;
  private final EarlierRanges earlier;
  private final SliceBounds bounds = new SliceBounds();
  private final BackupIndex.Builder root = BackupIndex.newBuilder();
  private final IndexDraft draft = new IndexDraft();
  private final Spool spool = new Spool();
  private final List<Runnable> batch = new ArrayList<>();

  /** Of the spooled chunks and the pieces that the repository lacks. */
  private long unsentBytes;

  private ChangeMark mark = ChangeMark.getDefaultInstance();
  private long logIndex;

  private BackupTransfer(
      BackupCalls calls,
      Repository repository,
      ContentWriter writer,
      ClusterDamage damage,
      EarlierRanges earlier) {
    this.earlier = earlier;
    this.calls = calls;
    this.sources = new ExtentSources(calls);
    this.damage = damage;
    this.repository = repository;
    this.writer = writer;
  }

  /**
   * Creates the repository if there is none, also without a key. A failure to open it counts as a
   * failed backup.
   */
  public static BackupSummary run(
      TrivetClient client, Storage storage, Repository.Options options) {
    return run(
        client,
        storage,
        options,
        new Choices(/* isOffsite= */ false, /* mayBePlain= */ true, /* isScheduled= */ false),
        _ -> Definitions.getDefaultInstance());
  }

  /**
   * The same, with the user's choices, and with definitions.
   *
   * @param definitions reads what the backup holds besides the data
   */
  public static BackupSummary run(
      TrivetClient client,
      Storage storage,
      Repository.Options options,
      Choices choices,
      Function<Repository, Definitions> definitions) {
    // Fails within the client's timeout if no node is reachable; later calls retry for longer.
    ClusterStatusResponse cluster = client.cluster().requireSupported();
    BackupCalls calls = new BackupCalls(client);
    return BackupRun.around(
        calls,
        ScheduleReport.scheduleOf(cluster, storage).getScheduleName(),
        options.progress(),
        () -> {
          // A schedule would otherwise start a new repository, and the loss would go unnoticed.
          if (choices.isScheduled()
              && !Repository.existsIn(storage)
              && new ScheduleReport(client).hasBackupsIn(storage)) {
            throw ErrorCode.BACKUP_NOT_FOUND.exception(
                "the repository at %s is gone with its backups; to start a new one there, run 'trivet swarm backup' or one 'trivet backup create'"
                    .formatted(storage.location()));
          }
          if (options.passphrase() == null
              && !choices.mayBePlain()
              && !Repository.existsIn(storage)) {
            throw ErrorCode.INVALID_ARGUMENT.exception(
                "a new repository needs a key: make one with 'head -c 32 /dev/urandom | base64 >backup.key',"
                    + " keep a copy elsewhere, and give it with --repo-key-file; or add --no-encryption");
          }
          Repository repository = Repository.openOrCreate(storage, options);
          BackupSummary backup =
              transfer(calls, repository, cluster, definitions.apply(repository));
          new HistoryReport(client, repository).added(backup, choices);
          return backup;
        });
  }

  private static BackupSummary transfer(
      BackupCalls calls,
      Repository repository,
      ClusterStatusResponse cluster,
      Definitions definitions) {
    try (RepositoryLock lock = repository.lockShared()) {
      List<BackupSummary> existing = repository.backups().getBackupsList();
      EarlierRanges earlier = EarlierRanges.of(repository, existing, cluster.getClusterId());
      ClusterDamage damage = new ClusterDamage(calls);
      long sentBytes = 0;
      for (int attempt = 1; ; attempt++) {
        try (ContentWriter writer = repository.writer(lock)) {
          BackupTransfer transfer = null;
          while (transfer == null) {
            transfer =
                BackupCalls.retrying(() ->
                        new BackupTransfer(calls, repository, writer, damage, earlier).readRows())
                    .withReusedRanges();
          }
          try {
            transfer.sendContent();
            if (attempt == MAX_ATTEMPTS || !damage.locate()) {
              return transfer.commit(lock, sentBytes, definitions, existing);
            }
            sentBytes += writer.finish();
          } finally {
            transfer.release();
          }
        }
      }
    }
  }

  private void release() {
    draft.close();
    spool.close();
    sources.close();
    bounds.close();
  }

  /** After a failure this object is released, because another attempt reads another instant. */
  private BackupTransfer readRows() {
    try {
      calls.readRows(repository.isEncrypted(), damage.ranges(), earlier, this::accept);
      if (!root.hasEnd()) {
        throw ErrorCode.INTERNAL.exception("a node's stream of rows ended early");
      }
      draft.endPart();
      return this;
    } catch (RuntimeException e) {
      release();
      throw e;
    }
  }

  /**
   * Takes over the parts of the ranges that the node has left out. If the repository lacks anything
   * of one, that range is not offered again, and this object is released and null is returned.
   */
  private @Nullable BackupTransfer withReusedRanges() {
    AtomicBoolean isComplete = new AtomicBoolean(true);
    try {
      Workers.forEach(
          draft.reusedParts(),
          place -> {
            SectionIndex part = completePart(place.file());
            if (part == null) {
              earlier.forget(place.range());
              isComplete.set(false);
            } else {
              draft.fill(place, part);
            }
          });
    } catch (RuntimeException e) {
      release();
      throw e;
    }
    if (!isComplete.get()) {
      release();
    }
    return isComplete.get() ? this : null;
  }

  /** Null unless the repository has the part and all that it lists. */
  private @Nullable SectionIndex completePart(MetadataFile file) {
    SectionIndex part;
    try {
      part = SavedSection.parsePart(writer.read(file));
    } catch (TrivetException _) {
      return null;
    }
    boolean isComplete =
        part.getLostExtentsCount() == 0
            && part.getChunksList().stream().allMatch(writer::has)
            && part.getExtentsList().stream().allMatch(this::isStored);
    return isComplete ? part : null;
  }

  private boolean isStored(ExtentSize extent) {
    return IntStream.range(0, (int) Math.ceilDiv(extent.getSizeBytes(), StoredFile.PIECE_BYTES))
        .allMatch(piece -> writer.has(extent, piece));
  }

  private void accept(BackupPart part) {
    switch (part.getKindCase()) {
      case HEAD -> {
        root.setHead(part.getHead());
        logIndex = part.getLogIndex();
      }
      case SECTION -> draft.begin(part.getSection());
      case CHUNK -> addChunk(part.getChunk());
      case EXCERPT -> sources.add(part.getExcerpt());
      case MARK -> mark = part.getMark();
      case RANGE -> addStep(part.getRange());
      case END -> root.setEnd(part.getEnd()).addAllLeftOut(part.getLeftOutList());
      case KIND_NOT_SET -> throw newerCluster();
    }
  }

  private void addStep(RangeStep step) {
    switch (step.getKind()) {
      case BEGIN -> draft.beginScope();
      case END -> draft.endRange(step.getId());
      case UNCHANGED -> draft.reuseRange(step.getId(), earlier.partsOf(step.getId()));
      case KIND_UNSPECIFIED, UNRECOGNIZED -> throw newerCluster();
    }
  }

  private static TrivetException newerCluster() {
    return ErrorCode.UNIMPLEMENTED.exception(
        "the cluster is newer than this command: back it up with its own version");
  }

  private void addChunk(ExportedChunk exported) {
    byte[] rows = exported.getRows().toByteArray();
    MetadataFile chunk = repository.describe(rows);
    if (draft.add(chunk) && !writer.has(chunk)) {
      if (spool.offer(chunk, rows)) {
        unsentBytes += rows.length;
      } else {
        queue(() -> writeChunk(chunk, rows), rows);
      }
    }
    Set<ByteString> unsent = new HashSet<>();
    for (ExtentSize extent : exported.getExtentsList()) {
      if (draft.add(extent)) {
        List<Piece> missing =
            missingPieces(new IndexDraft.UsedExtent(extent, draft.sections().getLast()));
        if (missing.stream()
            .anyMatch(piece -> damage.isLost(extent, piece.offset(), piece.sizeBytes()))) {
          draft.markLost(extent);
        } else if (!missing.isEmpty()) {
          draft.markUnsent(extent);
          unsent.add(extent.getId());
          unsentBytes += missing.stream().mapToLong(Piece::sizeBytes).sum();
        }
      }
    }
    if (exported.getExtentsCount() > 0) {
      bounds.add(rows, unsent);
    }
  }

  private List<Piece> missingPieces(IndexDraft.UsedExtent used) {
    List<Piece> missing = new ArrayList<>();
    int number = 0;
    for (long left = used.extent().getSizeBytes(); left > 0; left -= StoredFile.PIECE_BYTES) {
      if (!writer.has(used.extent(), number)) {
        missing.add(new Piece(used, number, (int) Math.min(left, StoredFile.PIECE_BYTES)));
      }
      number++;
    }
    return missing;
  }

  private void writeChunk(MetadataFile chunk, byte[] rows) {
    writer.write(chunk, rows, SliceBounds.inChunk(rows));
  }

  private void queue(Runnable write, byte[] payload) {
    batch.add(() -> {
      repository.progress().expect(payload.length);
      write.run();
      repository.progress().advance(payload.length);
    });
    if (batch.size() == BATCH_FILES) {
      sendBatch();
    }
  }

  private void sendBatch() {
    Workers.forEach(batch, Runnable::run);
    batch.clear();
  }

  private void sendContent() {
    repository.progress().expect(unsentBytes);
    sendBatch();
    Workers.forEach(
        spool.payloads(),
        chunk -> {
          byte[] rows = chunk.toByteArray();
          writeChunk(repository.describe(rows), rows);
          repository.progress().advance(rows.length);
        });
    Iterable<Piece> pieces =
        FluentIterable.from(draft.unsentExtents()).transformAndConcat(this::missingPieces);
    Workers.forEach(() -> groups(Iterators.peekingIterator(pieces.iterator())), this::send);
  }

  /** Small pieces are read together, because a request costs more than their bytes do. */
  private Iterator<List<Piece>> groups(PeekingIterator<Piece> pieces) {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return pieces.hasNext();
      }

      @Override
      public List<Piece> next() {
        List<Piece> group = new ArrayList<>();
        int bytes = 0;
        do {
          group.add(pieces.next());
          bytes += group.getLast().sizeBytes();
        } while (pieces.hasNext()
            && !sources.isExcerpt(group.getLast().of().extent())
            && !sources.isExcerpt(pieces.peek().of().extent())
            && group.size() < ExtentSources.GROUP_RANGES
            && bytes + pieces.peek().sizeBytes() <= ExtentSources.GROUP_BYTES);
        return group;
      }
    };
  }

  private void send(List<Piece> group) {
    List<ByteString> received =
        group.size() == 1
            ? List.of()
            : calls.readExtents(group.stream().map(Piece::range).toList());
    for (int i = 0; i < group.size(); i++) {
      Piece piece = group.get(i);
      boolean isReceived = i < received.size() && received.get(i).size() == piece.sizeBytes();
      byte[] payload = isReceived ? received.get(i).toByteArray() : read(piece);
      if (payload != null) {
        ExtentSize extent = piece.of().extent();
        writer.write(extent, piece.number(), payload, bounds.inPiece(extent, piece.number()));
      }
      repository.progress().advance(piece.sizeBytes());
    }
  }

  /** Null if the cluster has lost it. */
  private byte @Nullable [] read(Piece piece) {
    ExtentSize extent = piece.of().extent();
    try {
      return sources.read(extent, piece.offset(), piece.sizeBytes());
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.DATA_LOST) {
        draft.markLost(extent);
        damage.noteFailed(sources.sourceOf(extent).getExtent(), sources.isExcerpt(extent));
        return null;
      }
      throw e.code()
          .exception(
              "cannot read " + Sections.describe(piece.of().section()) + ": " + e.getMessage(), e);
    }
  }

  private BackupSummary commit(
      RepositoryLock lock,
      long earlierSentBytes,
      Definitions definitions,
      List<BackupSummary> existing) {
    if (definitions.getSerializedSize() > 0) {
      root.setDefinitions(definitions);
    }
    draft.sections().forEach(section -> root.addSectionsBuilder().setSection(section));
    if (draft.lostExtents() > 0) {
      try (ChunkReader chunks = new ChunkReader(writer::read)) {
        LostData.name(root, draft, chunks);
      }
    }
    sendParts();
    BackupIndex index = root.build();
    byte[] indexBytes = index.toByteArray();
    MetadataFile indexFile = repository.describe(indexBytes);
    long sentBytes =
        earlierSentBytes + writer.finish() + repository.write(StoredFile.of(indexFile), indexBytes);
    BackupSummary backup =
        BackupOrder.placed(
            summaryOf(index).setIndex(indexFile).setSentBytes(sentBytes).build(),
            existing,
            backupsBesides(existing));
    repository.commit(backup, lock);
    try {
      repository.repairMirror(lock);
    } catch (TrivetException e) {
      repository
          .progress()
          .note(
              "warning: the backup is saved, but some files have no mirror until the next one: "
                  + e.getMessage());
    }
    LostData.lines(index.getSectionsList()).forEach(repository.progress()::note);
    return backup;
  }

  private List<BackupSummary> backupsBesides(List<BackupSummary> known) {
    Set<String> ids = new HashSet<>(repository.backupIds());
    known.forEach(backup -> ids.remove(backup.getId()));
    return repository.backups(List.copyOf(ids)).getBackupsList();
  }

  private void sendParts() {
    for (int section = 0; section < root.getSectionsCount(); section++) {
      for (SectionIndex part : draft.partsOf(section)) {
        byte[] payload = part.toByteArray();
        MetadataFile file = repository.describe(payload);
        root.getSectionsBuilder(section).addParts(file);
        if (!writer.has(file)) {
          queue(() -> writer.write(file, payload), payload);
        }
      }
      if (!draft.rangesOf(section).isEmpty()) {
        root.getSectionsBuilder(section).addAllRanges(draft.rangesOf(section)).setMark(mark);
      }
    }
    sendBatch();
  }

  private BackupSummary.Builder summaryOf(BackupIndex index) {
    SnapshotHead keys = index.getHead().getKeys();
    List<SectionIndex> sections = index.getSectionsList();
    return BackupSummary.newBuilder()
        .setId(Repository.backupId(keys.getTakenMillis(), Long.hashCode(keys.getId())))
        .setClusterId(keys.getClusterId())
        .setTakenMillis(keys.getTakenMillis())
        .setLogIndex(logIndex)
        .setRevision(keys.getRevision())
        .setKeys(index.getEnd().getKeys())
        .setUsers(keys.getUsers())
        .setVolumes(count(index, Section.Kind.VOLUME))
        .setBuckets(count(index, Section.Kind.BUCKET))
        .setLeftOut(index.getLeftOutCount())
        .setServices(index.getDefinitions().getSwarm().getServicesCount())
        .setLacksStacks(index.getDefinitions().getLacksStacks())
        .setWebhooks(index.getDefinitions().getWebhooksCount())
        .setSizeBytes(draft.contentBytes())
        .setLostExtents(draft.lostExtents())
        .setLostTotal(sections.stream().mapToLong(SectionIndex::getLostTotal).sum());
  }

  private static int count(BackupIndex index, Section.Kind kind) {
    return (int)
        index.getSectionsList().stream()
            .filter(each -> each.getSection().getKind() == kind)
            .count();
  }
}
