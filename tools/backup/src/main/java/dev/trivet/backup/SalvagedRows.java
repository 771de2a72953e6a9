package dev.trivet.backup;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterables;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.Progress;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.backup.transfer.Spool;
import dev.trivet.common.ByteRanges;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.DiskMap;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The rows of a restore into a cluster, after any damage: each chunk is read and verified once
 * before the first is applied, and then passed on in a form that the cluster can take. The result
 * depends only on the backup and on its {@linkplain #fingerprint damage}.
 */
final class SalvagedRows implements AutoCloseable {
  private final Salvage salvage;
  private final Progress progress;
  private final Spool spool = new Spool();

  /** By a damaged chunk's hash: the hash, followed by the bounds of its lost ranges. */
  private final DiskMap damaged = new DiskMap();

  private final Set<Section> withGaps = ConcurrentHashMap.newKeySet();

  SalvagedRows(Salvage salvage, Progress progress) {
    this.salvage = salvage;
    this.progress = progress;
  }

  /**
   * Verifies all chunks. Those that do not fit into the spool are read again when they are used.
   */
  void fetch(List<SavedSection> sections) {
    Workers.forEach(
        FluentIterable.from(sections)
            .transformAndConcat(
                each -> filesOf(each).transform(file -> Map.entry(each.section(), file))),
        chunk -> fetch(chunk.getKey(), chunk.getValue()));
  }

  private void fetch(Section section, MetadataFile file) {
    progress.expect(file.getSizeBytes());
    byte[] rows = salvage.rows(file, lost -> damaged.put(file.getHash(), describe(file, lost)));
    if (Salvage.isGap(rows)) {
      withGaps.add(section);
    }
    var _ = spool.offer(file, rows);
    progress.advance(file.getSizeBytes());
  }

  private static ByteString describe(MetadataFile file, ByteRanges lost) {
    return file.getHash().concat(ByteString.copyFromUtf8(lost.bounds().toString()));
  }

  private FluentIterable<MetadataFile> filesOf(SavedSection section) {
    return FluentIterable.from(parts(section)).transformAndConcat(SectionIndex::getChunksList);
  }

  /** Whether the section lacks rows, and not only data. */
  boolean hasGap(SavedSection section) {
    return withGaps.contains(section.section());
  }

  Iterable<SectionIndex> parts(SavedSection section) {
    return salvage.parts(section, spool);
  }

  Iterable<RowChunk> chunks(SavedSection section) {
    return filesOf(section).transform(this::read);
  }

  RowChunk read(MetadataFile file) {
    return ChunkReader.parse(
        spool.get(file, _ -> salvage.rows(file, lost -> requireKnown(file, lost))));
  }

  private void requireKnown(MetadataFile file, ByteRanges lost) {
    if (!describe(file, lost).equals(damaged.get(file.getHash()))) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception("the repository was damaged during the restore");
    }
  }

  /**
   * Identifies the damage of the rows and the extents, whatever the order in which it was found.
   * Empty if there is none.
   */
  ByteString fingerprint(ExtentUpload extents) {
    long sum = 0;
    for (ByteString each :
        Iterables.concat(Iterables.transform(damaged, DiskMap.Entry::value), extents.damage())) {
      sum += Hashing.sha256().hashBytes(each.toByteArray()).asLong();
    }
    return sum == 0 ? ByteString.EMPTY : DiskMap.bytes(sum);
  }

  @Override
  public void close() {
    spool.close();
    damaged.close();
  }
}
