package dev.trivet.backup;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.backup.format.Salvaged;
import dev.trivet.backup.repository.ContentReader;
import dev.trivet.backup.repository.Progress;
import dev.trivet.backup.repository.StoredFile;
import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.common.ByteRanges;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.AddExtent;
import dev.trivet.proto.backup.ExtentRanges;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.snapshot.SnapshotRow;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends the extents of a backup to a restore job. Of a damaged extent it can send the rest, with
 * zeros in place of the lost ranges. That goes under an id of its own, which only {@linkplain
 * #redirect redirected} rows use, so no later attempt can take it for the intact extent.
 */
final class ExtentUpload implements AutoCloseable {
  private static final int IDS_PER_CALL = 4096;
  private static final int EXTENTS_PER_BATCH = 8192;

  private final BackupCalls calls;
  private final Progress progress;
  private final ContentReader reader;
  private final long job;

  /** By the id of a damaged extent: an {@code ExtentRanges} with its lost bytes. */
  private final DiskMap damaged = new DiskMap();

  ExtentUpload(BackupCalls calls, Progress progress, ContentReader reader, long job) {
    this.calls = calls;
    this.progress = progress;
    this.reader = reader;
    this.job = job;
  }

  /**
   * Returns the bytes that the job lacked.
   *
   * @param salvage null to fail at the first damage
   */
  long send(Iterable<SectionIndex> parts, @Nullable Salvage salvage) {
    try (DiskMap sizes = new DiskMap()) {
      long bytes = 0;
      for (SectionIndex part : parts) {
        Set<ByteString> lost = Set.copyOf(part.getLostExtentsList());
        List<ExtentSize> missing = findMissing(part.getExtentsList());
        Workers.forEach(
            missing.stream().filter(extent -> lost.contains(extent.getId())).toList(),
            this::addLost);
        for (ExtentSize extent : missing) {
          if (!lost.contains(extent.getId())
              && sizes.update(extent.getId(), _ -> DiskMap.bytes(extent.getSizeBytes())) == null) {
            bytes += extent.getSizeBytes();
          }
        }
      }
      progress.expect(bytes);
      Iterable<ExtentSize> extents =
          Iterables.transform(
              sizes, each -> RowData.sizeOf(each.key(), DiskMap.number(each.value())));
      for (List<ExtentSize> batch : Iterables.partition(extents, EXTENTS_PER_BATCH)) {
        reader.readEach(batch, (extent, pieces) -> send(extent, pieces, salvage));
      }
      return bytes;
    }
  }

  private List<ExtentSize> findMissing(List<ExtentSize> extents) {
    Set<ByteString> missing = new HashSet<>();
    for (List<ExtentSize> some : Lists.partition(extents, IDS_PER_CALL)) {
      missing.addAll(calls.findMissing(job, some.stream().map(ExtentSize::getId).toList()));
    }
    return extents.stream().filter(extent -> missing.contains(extent.getId())).toList();
  }

  /** Whether the job has received the extent. */
  boolean has(ExtentSize extent) {
    return findMissing(List.of(extent)).isEmpty();
  }

  /** Adds an extent to the job whose reads fail. */
  void addLost(ExtentSize extent) {
    AddExtent.Builder lost =
        AddExtent.newBuilder().setSourceId(extent.getId()).setExtent(extent.toBuilder().clearId());
    var _ = calls.restore(RestoreStep.newBuilder().setJob(job).setAddExtent(lost));
  }

  private void send(ExtentSize extent, IntFunction<byte[]> pieces, @Nullable Salvage salvage) {
    try {
      write(extent, pieces);
    } catch (TrivetException e) {
      if (salvage == null || e.code() != ErrorCode.REPOSITORY_DAMAGED) {
        throw e;
      }
      sendRest(extent, salvage);
    }
  }

  private void sendRest(ExtentSize extent, Salvage salvage) {
    List<ByteRanges.Range> ranges = new ArrayList<>();
    for (int number = 0; number < StoredFile.piecesOf(extent).size(); number++) {
      long start = (long) number * StoredFile.PIECE_BYTES;
      salvage
          .piece(extent, number)
          .lost()
          .ranges()
          .forEach(
              each -> ranges.add(new ByteRanges.Range(start + each.offset(), start + each.end())));
    }
    ByteRanges lost = ByteRanges.of(ranges);
    ExtentRanges damage =
        ExtentRanges.newBuilder().setExtent(extent).addAllBounds(lost.bounds()).build();
    damaged.put(extent.getId(), damage.toByteString());
    if (lost.length() < extent.getSizeBytes() && !has(restOf(damage))) {
      write(
          restOf(damage), number -> requireSameDamage(salvage.piece(extent, number), number, lost));
    }
  }

  private static byte[] requireSameDamage(Salvaged piece, int number, ByteRanges known) {
    long start = (long) number * StoredFile.PIECE_BYTES;
    if (!piece.lost().ranges().stream()
        .allMatch(each -> known.covers(start + each.offset(), each.length()))) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception(piece.problem());
    }
    return piece.bytes().toByteArray();
  }

  private static ExtentSize restOf(ExtentRanges damage) {
    byte[] hash = Hashing.sha256().hashBytes(damage.toByteArray()).asBytes();
    ExtentSize extent = damage.getExtent();
    return RowData.sizeOf(
        ByteString.copyFrom(hash, 0, extent.getId().size()), extent.getSizeBytes());
  }

  private void write(ExtentSize extent, IntFunction<byte[]> pieces) {
    AtomicLong counted = new AtomicLong();
    var _ =
        BackupCalls.retrying(() -> {
          progress.advance(-counted.getAndSet(0));
          return calls.writeExtent(
              job,
              extent,
              piece -> {
                byte[] payload = pieces.apply(piece);
                counted.addAndGet(payload.length);
                progress.advance(payload.length);
                return payload;
              });
        });
  }

  /** Each damaged extent and its lost ranges, serialized. */
  Iterable<ByteString> damage() {
    return Iterables.transform(damaged, DiskMap.Entry::value);
  }

  /**
   * Makes the rows that need lost bytes refer to a stand-in, and the other rows of a damaged extent
   * to its rest.
   */
  RowChunk redirect(RowChunk rows) {
    return damaged.size() == 0 ? rows : RowData.redirect(rows, this::redirect);
  }

  boolean isDamaged(Piece piece) {
    ExtentSize extent = RowData.sizeOf(piece.getExtent().getId(), piece.getExtent().getSizeBytes());
    return Salvage.isStandIn(redirect(extent, piece.getOffset(), piece.getLength()).getId());
  }

  private ExtentSize redirect(ExtentSize extent, long offset, long length) {
    ByteString known = damaged.get(extent.getId());
    if (known == null) {
      return extent;
    }
    ExtentRanges damage =
        ChunkReader.value(SnapshotRow.newBuilder().setValue(known).build(), ExtentRanges.parser());
    ByteRanges lost = ByteRanges.ofBounds(damage.getBoundsList());
    long sizeBytes = damage.getExtent().getSizeBytes();
    return lost.overlaps(offset, length) || lost.length() == sizeBytes
        ? Salvage.standInFor(extent.getId(), sizeBytes)
        : restOf(damage);
  }

  @Override
  public void close() {
    damaged.close();
  }
}
