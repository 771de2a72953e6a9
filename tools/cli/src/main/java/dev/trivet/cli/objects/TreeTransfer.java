package dev.trivet.cli.objects;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.client.Blobs;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.localio.DistinctNames;
import dev.trivet.localio.FileErrors;
import dev.trivet.localio.PendingFiles;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.blobs.ListedVersion;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.cli.TransferSummary;
import dev.trivet.transfer.FileUpload;
import dev.trivet.transfer.ObjectListing;
import dev.trivet.transfer.SortedNames;
import dev.trivet.tree.PrintedNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Copies between a directory and a key prefix, for {@code cp -r} and {@code sync}. A file that
 * fails is reported and the others continue, but nothing is deleted after a failure.
 *
 * <p>The sorted names of the files are merged with the listing of the objects, so neither list is
 * held in memory.
 */
final class TreeTransfer {
  /**
   * @param skipsEqual leave what has the same content already
   * @param deletes delete what the source lacks
   * @param isExcluded tests a name, which is then neither copied nor deleted
   */
  record Options(
      boolean skipsEqual,
      boolean deletes,
      boolean isDryRun,
      boolean createsBucket,
      String contentType,
      long partBytes,
      Predicate<String> isExcluded) {}

  private interface Step {
    void run(String name) throws IOException;
  }

  private interface Transfer {
    Manifest run() throws IOException;
  }

  /** Small files are faster the more of them share a commit. */
  private static final int PARALLEL = 32;

  /** On a slow link, each of many large transfers would reach its time limit. */
  private static final int PARALLEL_LARGE = 8;

  private static final long LARGE_BYTES = 1 << 20;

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
  private final ProgressBar progress;
  private final Semaphore largeTransfers = new Semaphore(PARALLEL_LARGE);

  @GuardedBy("this") private final TransferSummary.Builder summary = TransferSummary.newBuilder();

  private TreeTransfer(
      Blobs blobs, Output output, Options options, BlobAddress place, LocalTree tree) {
    this.blobs = blobs;
    this.output = output;
    this.progress = new ProgressBar(output);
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
    try (SortedNames files = new SortedNames();
        SortedNames extra = new SortedNames()) {
      tree.walk(
          options.isExcluded(),
          (name, file) -> {
            files.add(name);
            progress.expect(file.isRegularFile() ? file.size() : 0);
          },
          this::fail);
      ObjectListing objects = prepareBucket();
      try (Workers workers = new Workers(PARALLEL)) {
        for (Iterator<String> names = files.sorted(); names.hasNext(); ) {
          String name = names.next();
          while (objects.isBefore(prefix + name)) {
            noteExtra(objects.next(), extra);
          }
          Manifest old = objects.isAt(prefix + name) ? objects.next().getManifest() : null;
          submit(workers, name, _ -> upload(name, old));
        }
      }
      if (options.deletes()) {
        objects.forEachRemaining(object -> noteExtra(object, extra));
        deleteAll(extra.sorted(), name -> blobs.delete(bucket, prefix + name));
      }
    }
  }

  private boolean isWanted(ListedVersion object) {
    return !options.isExcluded().test(nameOf(object));
  }

  private void noteExtra(ListedVersion object, SortedNames extra) {
    if (options.deletes()
        && isWanted(object)
        && !isDirectoryMarker(nameOf(object), object.getManifest())) {
      extra.add(nameOf(object));
    }
  }

  /** Returns the objects to compare the files with. */
  private ObjectListing prepareBucket() {
    if (options.createsBucket() && !options.isDryRun()) {
      blobs.ensureBucket(bucket);
    }
    try {
      ObjectListing objects = objects();
      return options.skipsEqual() && objects.hasNext() ? objects : ObjectListing.empty();
    } catch (TrivetException e) {
      if (options.createsBucket() && e.code() == ErrorCode.BUCKET_NOT_FOUND) {
        return ObjectListing.empty();
      }
      throw e;
    }
  }

  private void upload(String name, @Nullable Manifest old) throws IOException {
    BasicFileAttributes found =
        Files.readAttributes(
            tree.root().resolve(name), BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    if (!found.isRegularFile()) {
      throw new IOException("a bucket cannot hold a symbolic link or a special file");
    }
    Path file = tree.resolve(name);
    if (old != null && isUnchanged(file, old)) {
      return;
    }
    long size = found.size();
    if (!options.isDryRun()) {
      PutBlobHeader header =
          PutBlobHeader.newBuilder()
              .setBucket(bucket)
              .setKey(prefix + name)
              .setContentType(ContentTypes.of(name, options.contentType()))
              .build();
      FileUpload upload = new FileUpload(blobs, header, options.partBytes());
      size = transfer(size, () -> upload.put(file, progress::counting)).getSizeBytes();
    }
    copied("upload", name, size);
  }

  private void download() throws IOException {
    ObjectListing objects = objects();
    if (!objects.hasNext() && !prefix.isEmpty()) {
      // A mistyped prefix must not empty the directory.
      throw ErrorCode.OBJECT_NOT_FOUND.exception(
          "no blobs under " + new BlobAddress(bucket, prefix));
    }
    if (!options.isDryRun()) {
      ContainerFiles.requirePersistent(tree.root());
    }
    if (progress.isShown()) {
      objects()
          .forEachRemaining(object ->
              progress.expect(isWanted(object) ? object.getManifest().getSizeBytes() : 0));
    }
    try (PendingFiles files = new PendingFiles(this::failToName);
        DistinctNames names = new DistinctNames(options.isDryRun() ? null : files)) {
      if (!options.isDryRun()) {
        files.createDirectories(tree.root());
      }
      try (Workers workers = new Workers(PARALLEL)) {
        while (objects.hasNext()) {
          ListedVersion object = objects.next();
          if (isWanted(object) && claim(object, names)) {
            submit(workers, nameOf(object), name -> download(files, name, object.getManifest()));
          }
        }
      }
      files.commit();
      if (options.deletes()) {
        deleteFilesExcept(names);
      }
    }
  }

  /** Returns false if the object cannot have a file of its own. */
  private boolean claim(ListedVersion object, DistinctNames names) {
    String name = nameOf(object);
    try {
      if (!name.isEmpty()) {
        tree.claim(
            isDirectoryMarker(name, object.getManifest())
                ? name.substring(0, name.length() - 1)
                : name,
            names);
      }
      return true;
    } catch (IOException e) {
      fail(name, e);
      return false;
    }
  }

  private void deleteFilesExcept(DistinctNames kept) throws IOException {
    try (SortedNames extra = new SortedNames()) {
      tree.walk(
          options.isExcluded(),
          (name, file) -> {
            try {
              if (file.isRegularFile() && !tree.isClaimed(name, kept)) {
                extra.add(name);
              }
            } catch (IOException e) {
              fail(name, e);
            }
          },
          this::fail);
      deleteAll(extra.sorted(), name -> Files.delete(tree.resolve(name)));
    }
  }

  private void download(PendingFiles files, String name, Manifest listed) throws IOException {
    if (isDirectoryMarker(name, listed)) {
      if (!name.isEmpty() && !options.isDryRun()) {
        files.createDirectories(tree.resolve(name.substring(0, name.length() - 1)));
      }
      return;
    }
    Path file = tree.resolve(name);
    Manifest object = listed;
    if (isUnchanged(file, object)) {
      return;
    }
    if (!options.isDryRun()) {
      files.createDirectories(Objects.requireNonNull(file.getParent()));
      object =
          AtomicDownload.into(
              files,
              file,
              /* isPrivate= */ false,
              out ->
                  transfer(
                      listed.getSizeBytes(),
                      () -> blobs.get(bucket, prefix + name, progress.counting(out))),
              (part, got) ->
                  Files.setLastModifiedTime(part, FileTime.fromMillis(got.getModifiedMillis())));
    }
    copied("download", name, object.getSizeBytes());
  }

  private Manifest transfer(long sizeBytes, Transfer transfer) throws IOException {
    int permits = sizeBytes > LARGE_BYTES ? 1 : 0;
    largeTransfers.acquireUninterruptibly(permits);
    try {
      return transfer.run();
    } finally {
      largeTransfers.release(permits);
    }
  }

  /** S3 tools represent a directory as an empty object whose key ends with a slash. */
  private static boolean isDirectoryMarker(String name, Manifest object) {
    return (name.isEmpty() || name.endsWith("/")) && object.getSizeBytes() == 0;
  }

  private ObjectListing objects() {
    return ObjectListing.current(blobs, bucket, prefix);
  }

  private String nameOf(ListedVersion object) {
    return object.getKey().substring(prefix.length());
  }

  private boolean isUnchanged(Path file, Manifest object) throws IOException {
    if (!options.skipsEqual() || !LocalTree.hasContentOf(file, object)) {
      return false;
    }
    progress.expect(-object.getSizeBytes());
    count(counts -> counts.setUnchanged(counts.getUnchanged() + 1));
    return true;
  }

  private void deleteAll(Iterator<String> names, Step deletion) {
    if (!names.hasNext()) {
      return;
    }
    if (summary().getFailed() > 0) {
      progress.note("deleting nothing, because some files failed");
      return;
    }
    Step counted =
        name -> {
          if (!options.isDryRun()) {
            deletion.run(name);
          }
          count(counts -> counts.setDeleted(counts.getDeleted() + 1));
          print("delete", name);
        };
    try (Workers workers = new Workers(PARALLEL)) {
      names.forEachRemaining(name -> submit(workers, name, counted));
    }
  }

  private void submit(Workers workers, String name, Step step) {
    workers.submit(() -> {
      try {
        step.run(name);
      } catch (IOException e) {
        fail(name, e);
      } catch (TrivetException e) {
        if (!OF_ONE_OBJECT.contains(e.code())) {
          throw e;
        }
        fail(name, e);
      }
    });
  }

  private void fail(String name, Exception failure) {
    String reason = FileErrors.messageOf(failure);
    count(counts -> counts.setFailed(counts.getFailed() + 1));
    progress.note(PrintedNames.printable("failed " + name + ": " + reason));
  }

  /** The file was counted as copied when it was complete. */
  private void failToName(Path file, IOException failure) {
    count(counts -> counts.setCopied(counts.getCopied() - 1));
    fail(tree.root().relativize(file).toString(), failure);
  }

  private void copied(String action, String name, long bytes) {
    count(counts ->
        counts.setCopied(counts.getCopied() + 1).setCopiedBytes(counts.getCopiedBytes() + bytes));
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
