package dev.trivet.cli.files;

import com.google.common.base.Splitter;
import dev.trivet.cli.options.FileAddress;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.restore.SnapshotFiles;
import dev.trivet.localio.FileErrors;
import dev.trivet.tree.CopyListener;
import dev.trivet.tree.Keeps;
import dev.trivet.tree.PrintedNames;
import dev.trivet.tree.TolerantTarget;
import dev.trivet.tree.TreeCopy;
import dev.trivet.tree.TreeFile;
import dev.trivet.tree.TreeSource;
import dev.trivet.tree.TreeTarget;
import dev.trivet.tree.TreeWalk;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Copies paths from a snapshot to the same places in a volume, for {@code trivet swarm restore}.
 */
public final class SnapshotPaths implements SnapshotFiles {
  private final TrivetClient client;
  private final Consumer<String> notes;
  private final AtomicLong failures = new AtomicLong();

  public SnapshotPaths(TrivetClient client, Consumer<String> notes) {
    this.client = client;
    this.notes = notes;
  }

  @Override
  public void require(String snapshot, List<String> paths) {
    use(volumes -> {
      for (String path : paths) {
        var _ = find(volumes.root(snapshot, /* wantsContent= */ false), path);
      }
    });
  }

  @Override
  public void restore(String snapshot, List<String> paths, String target) {
    for (String path : paths) {
      use(volumes ->
          copy(volumes, find(volumes.root(snapshot, /* wantsContent= */ true), path), target));
    }
  }

  /** A link at the end of a path is restored itself. */
  private static FoundFile find(TreeFile root, String path) throws IOException {
    List<String> names =
        Splitter.on('/')
            .omitEmptyStrings()
            .splitToStream(path)
            .filter(name -> !name.equals("."))
            .toList();
    if (path.isEmpty() || names.contains("..")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--path must be a path without '..'; got '" + FileNames.printable(path) + "'");
    }
    return FoundFile.at(root, "/" + String.join("/", names), /* follows= */ false);
  }

  private void copy(OpenVolumes volumes, FoundFile found, String target) throws IOException {
    CopyListener listener =
        (entry, reason) -> {
          failures.incrementAndGet();
          notes.accept(
              "failed %s: %s"
                  .formatted(
                      FileNames.printable(FoundFile.pathOf(found.path(), entry)),
                      PrintedNames.printable(reason)));
        };
    String parent = found.path().substring(0, found.path().lastIndexOf('/') + 1);
    Destination destination = volumes.destination(new FileAddress(target, parent));
    long files;
    try (TreeSource source = new TreeWalk(found.file(), listener);
        TreeTarget.Browsable writer =
            destination.writer(found.name(), found.path(), Keeps.EVERYTHING, listener)) {
      files = TreeCopy.run(source, new TolerantTarget(writer, listener)).files();
    }
    destination.finish();
    notes.accept("restored %d files of %s".formatted(files, target));
  }

  /** Fails if an entry could not be restored. Call it once the services run. */
  public void requireComplete() {
    if (failures.get() > 0) {
      throw ErrorCode.CHECK_FAILED.exception(
          "%s could not be restored, as listed; the rest is"
              .formatted(FilesCommand.entries(failures.get())));
    }
  }

  private void use(OpenVolumes.Work work) {
    try {
      OpenVolumes.use(client, work);
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot restore " + FileErrors.describe(e), e);
    }
  }
}
