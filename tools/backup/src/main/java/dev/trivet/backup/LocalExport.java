package dev.trivet.backup;

import com.google.common.collect.FluentIterable;
import com.google.protobuf.ByteString;
import dev.trivet.backup.format.SavedIndex;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.ContentReader;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.backup.transfer.Spool;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Piece;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Writes the current blobs of a backup's bucket, or its keys, as files below a local directory. It
 * needs no cluster. A first pass looks for conflicts, so that nothing is written if there is one.
 * What the backup lacks is left out, and named in the report.
 */
public final class LocalExport implements AutoCloseable {
  private final Repository repository;
  private final SavedIndex index;
  private final ExportDirectory target;
  private final ContentReader reader;
  private final Salvage salvage;
  private final ChunkReader chunks;
  private final Spool parts = new Spool();
  private final RestoreReport.Builder report = RestoreReport.newBuilder();
  private final Losses losses = new Losses(report);

  /** The names of blobs that are directories of other blobs. */
  private final DiskMap directories = new DiskMap();

  private boolean hasEncodedName;

  /** Serves one export. */
  public LocalExport(
      Repository repository, BackupSummary backup, Path directory, PathRestore.Existing existing) {
    this.repository = repository;
    this.index = repository.openIndex(backup);
    this.target = new ExportDirectory(directory, existing);
    this.reader = repository.reader();
    this.salvage = new Salvage(reader);
    this.chunks = new ChunkReader(salvage::rows);
    report.setBackupId(backup.getId());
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
      keys.forEach(
          (key, _) -> target.check(List.of(ExportNames.encode(key)), /* isDirectory= */ false));
      var _ = target.makeDirectory(List.of());
      keys.forEach((key, value) ->
          write(key, List.of(ExportNames.encode(key)), /* isEncoded= */ true, 0, value::writeTo));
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
      forEach(bucket, paths, blob -> target.check(pathOf(blob), isDirectory(blob)));
      var _ = target.makeDirectory(List.of());
      ExtentPieces pieces = new ExtentPieces(salvage, repository.progress());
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

  private static void forEach(
      SavedBucket bucket, List<String> paths, Consumer<SavedBucket.Blob> visitor) {
    bucket.forEach(blob -> {
      if (blob.isCurrent() && paths.stream().anyMatch(path -> isBelow(blob, path))) {
        visitor.accept(blob);
      }
    });
  }

  /** A path may begin and end with a slash that the blob's name lacks. */
  private static boolean isBelow(SavedBucket.Blob blob, String path) {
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
      var _ = target.makeDirectory(path);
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
    try {
      write(
          blob.row().getKey(),
          path,
          isEncoded,
          blob.object().getManifest().getModifiedMillis(),
          out -> read(blob, pieces, out));
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.REPOSITORY_DAMAGED) {
        throw e;
      }
      losses.add(bucket.nameOf(blob));
    }
  }

  private void read(SavedBucket.Blob blob, ExtentPieces pieces, OutputStream out)
      throws IOException {
    blob.object().getInlineContent().writeTo(out);
    for (Piece piece : blob.pieces()) {
      Extent extent = piece.getExtent();
      repository.progress().expect(piece.getLength());
      pieces.read(
          RowData.sizeOf(extent.getId(), extent.getSizeBytes()),
          piece.getOffset(),
          piece.getLength(),
          (_, bytes) -> bytes.writeTo(out));
    }
  }

  private void write(
      ByteString name,
      List<ByteString> path,
      boolean isEncoded,
      long modifiedMillis,
      ExportDirectory.Content content) {
    ByteString fullName = isEncoded ? ExportNames.fileForFullName(path.getLast()) : null;
    if (fullName != null) {
      List<ByteString> beside = new ArrayList<>(path);
      beside.set(path.size() - 1, fullName);
      var _ = target.write(beside, modifiedMillis, name::writeTo);
    }
    if (target.write(path, modifiedMillis, content)) {
      report.setRestoredFiles(report.getRestoredFiles() + 1);
    } else {
      report.setKeptFiles(report.getKeptFiles() + 1);
    }
  }

  private RestoreReport finish() {
    target.finish();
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
  }
}
