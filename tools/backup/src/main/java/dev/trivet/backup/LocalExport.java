package dev.trivet.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.collect.FluentIterable;
import com.google.protobuf.ByteString;
import dev.trivet.backup.format.SavedIndex;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.ContentReader;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.backup.transfer.Spool;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.DiskMap;
import dev.trivet.posix.Modes;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.tree.DirectoryWriter;
import dev.trivet.tree.Keeps;
import dev.trivet.tree.PrintedNames;
import dev.trivet.tree.TolerantTarget;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Writes the current blobs of a backup's bucket, or its keys, as files below a local directory. It
 * needs no cluster. Files and directories are private to their owner. Conflicts are handled as by
 * {@link PathRestore}. What the backup lacks is left out, and named in the report.
 */
public final class LocalExport implements AutoCloseable {
  private static final TreeFile DIRECTORY = TreeFile.empty(Modes.DIRECTORY | 0700);

  private final Repository repository;
  private final SavedIndex index;
  private final DirectoryWriter writer;
  private final RestoreTarget target;
  private final ContentReader reader;
  private final Salvage salvage;
  private final ChunkReader chunks;
  private final Spool parts = new Spool();
  private final RestoreReport.Builder report = RestoreReport.newBuilder();
  private final Losses losses = new Losses(report);
  private final RestoreNotes notes;
  private Predicate<String> isExcluded = _ -> false;

  /** The names of blobs that are directories of other blobs. */
  private final DiskMap directories = new DiskMap();

  private boolean hasEncodedName;

  /** Serves one export. */
  public LocalExport(
      Repository repository, BackupSummary backup, Path directory, PathRestore.Existing existing) {
    this.repository = repository;
    this.index = repository.openIndex(backup);
    this.notes = new RestoreNotes(repository.progress(), report);
    try {
      this.writer = PathRestore.writerTo(directory, Keeps.PRIVATE, notes);
    } catch (IOException e) {
      throw PathRestore.failure(e);
    }
    this.target = new RestoreTarget(writer, existing, report);
    this.reader = repository.reader();
    this.salvage = new Salvage(reader, () -> repository.requirePresent(backup));
    this.chunks = new ChunkReader(salvage::rows);
    report.setBackupId(backup.getId());
  }

  /** Leaves out the blobs and keys whose names match, as paths of a {@link TreeEntry}. */
  public LocalExport without(Predicate<String> excluded) {
    isExcluded = excluded;
    return this;
  }

  private boolean isWanted(ByteString name) {
    return !isExcluded.test("./" + name.toString(ISO_8859_1));
  }

  /**
   * Writes each key's value to a file with the key's {@linkplain ExportNames#encode encoded} name.
   */
  public RestoreReport keys() {
    Iterable<RowChunk> rows =
        FluentIterable.from(salvage.parts(section(Section.Kind.CLUSTER, ""), parts))
            .transformAndConcat(SectionIndex::getChunksList)
            .transform(chunks::read);
    try (SavedKeys keys = new SavedKeys(rows)) {
      keys.forEach((key, value) -> {
        if (isWanted(key)) {
          var _ = target.check(entryOf(List.of(ExportNames.encode(key)), fileOf(value)));
        }
      });
      add(entryOf(List.of(), DIRECTORY));
      keys.forEach((key, value) -> {
        if (isWanted(key)) {
          write(
              key,
              List.of(ExportNames.encode(key)),
              /* isEncoded= */ true,
              fileOf(value),
              () -> {});
        }
      });
      keys.nameLostKeys(index.end().getKeys(), losses);
    }
    return finish();
  }

  /**
   * Writes each blob to the path that its name is.
   *
   * @param paths the names of blobs, or of their directories; "/" for all blobs
   */
  public RestoreReport blobs(String name, List<String> paths) {
    SavedSection saved = section(Section.Kind.BUCKET, name);
    try (SavedBucket bucket =
        new SavedBucket(saved.section(), salvage.parts(saved, parts), chunks::read)) {
      Set<String> unmatched = new LinkedHashSet<>(paths);
      unmatched.remove("/");
      forEach(
          bucket,
          paths,
          blob -> {
            unmatched.removeIf(path -> isBelow(blob, path));
            noteDirectories(blob.row().getKey().toStringUtf8());
          });
      if (!unmatched.isEmpty() && salvage.problems().isEmpty()) {
        throw ErrorCode.OBJECT_NOT_FOUND.exception(
            "bucket %s in backup %s has no blob or directory '%s'"
                .formatted(
                    name, report.getBackupId(), LostData.printable(unmatched.iterator().next())));
      }
      ExtentPieces pieces = new ExtentPieces(salvage, repository.progress());
      forEach(bucket, paths, blob -> target.check(entryOf(pathOf(blob), fileOf(blob, pieces))));
      add(entryOf(List.of(), DIRECTORY));
      forEach(bucket, paths, blob -> write(bucket, blob, pieces));
      unmatched.forEach(path -> losses.add("blob " + name + "/" + LostData.printable(path)));
      bucket.nameUnknownBlobs(losses);
    }
    return finish();
  }

  private SavedSection section(Section.Kind kind, String name) {
    return index.sections().stream()
        .filter(each -> each.section().getKind() == kind && each.section().getName().equals(name))
        .findFirst()
        .orElseThrow(() ->
            ErrorCode.BUCKET_NOT_FOUND.exception(
                "backup " + report.getBackupId() + " has no bucket " + name));
  }

  private void forEach(SavedBucket bucket, List<String> paths, Consumer<SavedBucket.Blob> visitor) {
    bucket.forEach(blob -> {
      if (blob.isCurrent()
          && isWanted(blob.row().getKey())
          && paths.stream().anyMatch(path -> isBelow(blob, path))) {
        visitor.accept(blob);
      }
    });
  }

  /** A path may begin and end with a slash that the blob's name lacks. */
  private static boolean isBelow(SavedBucket.Blob blob, String path) {
    return startsWith(blob, path)
        || startsWith(blob, PrintedNames.unescaped(ByteString.copyFromUtf8(path)).toStringUtf8());
  }

  private static boolean startsWith(SavedBucket.Blob blob, String path) {
    String name = blob.row().getKey().toStringUtf8() + "/";
    String directory = path.endsWith("/") ? path : path + "/";
    return name.startsWith(directory) || ("/" + name).startsWith(directory);
  }

  private void noteDirectories(String name) {
    for (int end = name.indexOf('/'); end >= 0; end = name.indexOf('/', end + 1)) {
      var _ = directories.add(ByteString.copyFromUtf8(name.substring(0, end)));
    }
  }

  /** S3 tools store an empty directory as an empty blob whose name ends with a slash. */
  private static boolean isDirectory(SavedBucket.Blob blob) {
    String name = blob.row().getKey().toStringUtf8();
    return name.endsWith("/")
        && blob.object().getManifest().getSizeBytes() == 0
        && ExportNames.pathOf(name.substring(0, name.length() - 1)) != null;
  }

  private List<ByteString> pathOf(SavedBucket.Blob blob) {
    ByteString name = blob.row().getKey();
    List<ByteString> path =
        ExportNames.pathOf(
            (isDirectory(blob) ? name.substring(0, name.size() - 1) : name).toStringUtf8());
    return path == null || (!isDirectory(blob) && directories.contains(name))
        ? List.of(ExportNames.ENCODED_DIRECTORY, ExportNames.encode(name))
        : path;
  }

  private void write(SavedBucket bucket, SavedBucket.Blob blob, ExtentPieces pieces) {
    List<ByteString> path = pathOf(blob);
    if (isDirectory(blob)) {
      add(entryOf(path, DIRECTORY));
      return;
    }
    if (bucket.lacksDataOf(blob)) {
      losses.add(bucket.nameOf(blob));
      return;
    }
    boolean isEncoded = path.getFirst().equals(ExportNames.ENCODED_DIRECTORY);
    if (isEncoded && !hasEncodedName) {
      hasEncodedName = true;
      repository
          .progress()
          .note(
              "warning: blobs whose names cannot be paths are in %s, under percent-encoded names; the first is %s"
                  .formatted(ExportNames.ENCODED_DIRECTORY.toStringUtf8(), bucket.nameOf(blob)));
    }
    write(
        blob.row().getKey(),
        path,
        isEncoded,
        fileOf(blob, pieces),
        () -> losses.add(bucket.nameOf(blob)));
  }

  private TreeFile fileOf(SavedBucket.Blob blob, ExtentPieces pieces) {
    if (isDirectory(blob)) {
      return DIRECTORY;
    }
    Manifest manifest = blob.object().getManifest();
    return new StreamedFile(
        manifest.getSizeBytes(),
        manifest.getModifiedMillis(),
        sink -> {
          sink.accept(0, blob.object().getInlineContent());
          long done = blob.object().getInlineContent().size();
          for (Piece piece : blob.pieces()) {
            long start = done;
            Extent extent = piece.getExtent();
            repository.progress().expect(piece.getLength());
            pieces.read(
                RowData.sizeOf(extent.getId(), extent.getSizeBytes()),
                piece.getOffset(),
                piece.getLength(),
                (offset, bytes) -> sink.accept(start + offset, bytes));
            done += piece.getLength();
          }
        });
  }

  private static TreeFile fileOf(ByteString content) {
    return new StreamedFile(
        content.size(), System.currentTimeMillis(), sink -> sink.accept(0, content));
  }

  private static TreeEntry entryOf(List<ByteString> path, TreeFile file) {
    return new TreeEntry(
        TreeEntry.ROOT
            + path.stream()
                .map(name -> "/" + name.toString(ISO_8859_1))
                .collect(Collectors.joining()),
        file,
        "");
  }

  private void write(
      ByteString name, List<ByteString> path, boolean isEncoded, TreeFile file, Runnable onDamage) {
    ByteString fullName = isEncoded ? ExportNames.fileForFullName(path.getLast()) : null;
    if (fullName != null) {
      List<ByteString> beside = new ArrayList<>(path);
      beside.set(path.size() - 1, fullName);
      long kept = report.getKeptFiles();
      add(entryOf(beside, fileOf(name)));
      report.setKeptFiles(kept);
    }
    if (add(entryOf(path, file), onDamage)) {
      report.setRestoredFiles(report.getRestoredFiles() + 1);
    }
  }

  private void add(TreeEntry entry) {
    var _ = add(entry, () -> {});
  }

  /** Returns whether the entry was written. */
  private boolean add(TreeEntry entry, Runnable onDamage) {
    try {
      return new TolerantTarget(target.leavingOutDamage(onDamage), notes).add(entry) >= 0;
    } catch (IOException e) {
      throw PathRestore.failure(e);
    }
  }

  private RestoreReport finish() {
    try {
      target.finish();
    } catch (IOException e) {
      throw PathRestore.failure(e);
    }
    losses.blame(salvage);
    return Losses.requireAnything(report.build());
  }

  @Override
  public void close() {
    directories.close();
    parts.close();
    chunks.close();
    reader.close();
    target.close();
    try {
      writer.close();
    } catch (IOException e) {
      throw PathRestore.failure(e);
    }
  }
}
