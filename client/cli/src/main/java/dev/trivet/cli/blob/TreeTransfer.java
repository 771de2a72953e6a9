package dev.trivet.cli.blob;

import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.client.Blobs;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.localio.PlainMessages;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.cli.TransferSummary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies between a directory and a key prefix, for {@code cp -r} and {@code sync}. A file that
 * fails is reported and the others continue, but nothing is deleted after a failure.
 */
final class TreeTransfer {
  /**
   * @param skipsEqual leave what has the same content already
   * @param deletes delete what the source lacks
   */
  record Options(
      boolean skipsEqual,
      boolean deletes,
      boolean isDryRun,
      boolean createsBucket,
      String contentType) {}

  private interface Step {
    void run(String name) throws IOException;
  }

  private static final int PARALLEL = 8;

  /** Errors of one object. Any other would hit all that follow, and so ends the transfer. */
  private static final Set<ErrorCode> OF_ONE_OBJECT =
      Set.of(
          ErrorCode.INVALID_ARGUMENT,
          ErrorCode.OBJECT_NOT_FOUND,
          ErrorCode.PRECONDITION_FAILED,
          ErrorCode.DATA_CORRUPT);

  private final Blobs blobs;
  private final Output output;
  private final Options options;
  private final String bucket;
  private final String prefix;
  private final LocalTree tree;
  private final ProgressBar progress = ProgressBar.onTerminal();

  /** Guarded by this. */
  private final TransferSummary.Builder summary = TransferSummary.newBuilder();

  private volatile @Nullable RuntimeException fatal;

  private TreeTransfer(
      Blobs blobs, Output output, Options options, BlobAddress place, LocalTree tree) {
    this.blobs = blobs;
    this.output = output;
    this.options = options;
    this.bucket = place.bucket();
    this.prefix = place.asDirectory().key();
    this.tree = tree;
  }

  /** Returns the exit code. Exactly one of source and destination names blobs. */
  static int run(Blobs blobs, Output output, Options options, String source, String destination)
      throws IOException {
    boolean isUpload = BlobAddress.isUpload(source, destination);
    String local = isUpload ? source : destination;
    Path directory = Path.of(local);
    if (local.isEmpty()
        || local.equals("-")
        || (!Files.isDirectory(directory) && (isUpload || Files.exists(directory)))) {
      throw ErrorCode.NO_ENTRY.exception("'" + local + "' is not a directory");
    }
    BlobAddress place = BlobAddress.parse(isUpload ? destination : source);
    TreeTransfer transfer =
        new TreeTransfer(blobs, output, options, place, LocalTree.at(directory));
    try (ProgressBar _ = transfer.progress) {
      if (isUpload) {
        transfer.upload();
      } else {
        transfer.download();
      }
    }
    return transfer.report();
  }

  private void upload() throws IOException {
    SortedMap<String, BasicFileAttributes> files = tree.list(this::fail);
    SortedMap<String, Manifest> objects = prepareBucket();
    List<String> regular = new ArrayList<>();
    files.forEach(
        (name, file) -> {
          if (file.isRegularFile()) {
            regular.add(name);
            progress.expect(file.size());
          } else {
            progress.print(() -> output.hint("skipped " + name + ": not a regular file"));
          }
        });
    inParallel(regular, name -> upload(name, objects.get(name)));
    deleteAll(
        objects.keySet().stream()
            .filter(name -> !files.containsKey(name) && !isDirectoryMarker(name, objects))
            .toList(),
        name -> blobs.delete(bucket, prefix + name));
  }

  private SortedMap<String, Manifest> prepareBucket() {
    if (options.createsBucket() && !options.isDryRun()) {
      blobs.ensureBucket(bucket);
    }
    try {
      return options.skipsEqual() ? objects() : new TreeMap<>();
    } catch (TrivetException e) {
      if (options.createsBucket() && e.code() == ErrorCode.BUCKET_NOT_FOUND) {
        return new TreeMap<>();
      }
      throw e;
    }
  }

  private void upload(String name, @Nullable Manifest old) throws IOException {
    Path file = tree.resolve(name);
    if (old != null && isUnchanged(file, old)) {
      return;
    }
    long size = Files.size(file);
    if (!options.isDryRun()) {
      PutBlobHeader header =
          PutBlobHeader.newBuilder()
              .setBucket(bucket)
              .setKey(prefix + name)
              .setContentType(options.contentType())
              .build();
      size = blobs.put(header, progress.counting(() -> Files.newInputStream(file))).getSizeBytes();
    }
    copied("upload", name, size);
  }

  private void download() throws IOException {
    SortedMap<String, Manifest> objects = objects();
    if (objects.isEmpty() && !prefix.isEmpty()) {
      // A mistyped prefix must not empty the directory.
      throw ErrorCode.OBJECT_NOT_FOUND.exception(
          "no blobs under " + new BlobAddress(bucket, prefix));
    }
    if (!options.isDryRun()) {
      ContainerFiles.requirePersistent(tree.root());
      Files.createDirectories(tree.root());
    }
    objects.values().forEach(object -> progress.expect(object.getSizeBytes()));
    inParallel(objects.keySet(), name -> download(name, objects));
    if (options.deletes()) {
      deleteAll(
          tree.list(this::fail).entrySet().stream()
              .filter(file -> file.getValue().isRegularFile())
              .map(Map.Entry::getKey)
              .filter(name -> !objects.containsKey(name))
              .toList(),
          name -> Files.delete(tree.resolve(name)));
    }
  }

  private void download(String name, Map<String, Manifest> objects) throws IOException {
    if (isDirectoryMarker(name, objects)) {
      if (!name.isEmpty() && !options.isDryRun()) {
        Files.createDirectories(tree.resolve(name.substring(0, name.length() - 1)));
      }
      return;
    }
    Path file = tree.resolve(name);
    Manifest object = Objects.requireNonNull(objects.get(name));
    if (isUnchanged(file, object)) {
      return;
    }
    if (!options.isDryRun()) {
      Files.createDirectories(Objects.requireNonNull(file.getParent()));
      object =
          AtomicDownload.into(
              file, out -> blobs.get(bucket, prefix + name, progress.counting(out)));
      Files.setLastModifiedTime(file, FileTime.fromMillis(object.getModifiedMillis()));
    }
    copied("download", name, object.getSizeBytes());
  }

  /** S3 tools represent a directory as an empty object whose key ends with a slash. */
  private static boolean isDirectoryMarker(String name, Map<String, Manifest> objects) {
    return (name.isEmpty() || name.endsWith("/"))
        && Objects.requireNonNull(objects.get(name)).getSizeBytes() == 0;
  }

  /** By the part of the key after the prefix. */
  private SortedMap<String, Manifest> objects() {
    SortedMap<String, Manifest> objects = new TreeMap<>();
    blobs.forEach(
        bucket,
        prefix,
        blob ->
            objects.put(
                blob.getKey().substring(prefix.length()),
                blob.getManifest().toBuilder().clearExtents().clearMetadata().build()));
    return objects;
  }

  private boolean isUnchanged(Path file, Manifest object) throws IOException {
    if (!options.skipsEqual() || !LocalTree.hasContentOf(file, object)) {
      return false;
    }
    progress.expect(-object.getSizeBytes());
    count(counts -> counts.setUnchanged(counts.getUnchanged() + 1));
    return true;
  }

  private void deleteAll(List<String> names, Step deletion) {
    if (!options.deletes() || names.isEmpty()) {
      return;
    }
    if (summary().getFailed() > 0) {
      progress.print(() -> output.hint("deleting nothing, because some files failed"));
      return;
    }
    inParallel(
        names,
        name -> {
          if (!options.isDryRun()) {
            deletion.run(name);
          }
          count(counts -> counts.setDeleted(counts.getDeleted() + 1));
          print("delete", name);
        });
  }

  private void inParallel(Collection<String> names, Step step) {
    Semaphore slots = new Semaphore(PARALLEL);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (String name : names) {
        slots.acquireUninterruptibly();
        if (fatal != null) {
          break;
        }
        threads.execute(
            () -> {
              try {
                step.run(name);
              } catch (IOException | RuntimeException e) {
                fail(name, e);
              } finally {
                slots.release();
              }
            });
      }
    }
    RuntimeException failure = fatal;
    if (failure != null) {
      throw failure;
    }
  }

  private void fail(String name, Exception failure) {
    if (failure instanceof RuntimeException other
        && !(other instanceof TrivetException known && OF_ONE_OBJECT.contains(known.code()))) {
      fatal = other;
      return;
    }
    String reason = PlainMessages.describe(failure);
    count(counts -> counts.setFailed(counts.getFailed() + 1));
    progress.print(() -> output.hint("failed " + name + ": " + reason));
  }

  private void copied(String action, String name, long bytes) {
    count(
        counts ->
            counts
                .setCopied(counts.getCopied() + 1)
                .setCopiedBytes(counts.getCopiedBytes() + bytes));
    print(action, name);
  }

  private void print(String action, String name) {
    if (!output.isJson()) {
      String verb = (options.isDryRun() ? "would " : "") + action + " ";
      progress.print(() -> output.line(output.isValue() ? name : verb + name));
    }
  }

  private synchronized void count(Consumer<TransferSummary.Builder> change) {
    change.accept(summary);
  }

  private synchronized TransferSummary summary() {
    return summary.build();
  }

  private int report() {
    TransferSummary done = summary();
    output.show(
        () -> done,
        List::of,
        () ->
            output.line(
                "%s%d copied (%d bytes), %d unchanged, %d deleted, %d failed"
                    .formatted(
                        options.isDryRun() ? "dry run: " : "",
                        done.getCopied(),
                        done.getCopiedBytes(),
                        done.getUnchanged(),
                        done.getDeleted(),
                        done.getFailed())));
    return done.getFailed() == 0 ? 0 : 1;
  }
}
