package dev.trivet.cli.objects;

import static java.util.Objects.requireNonNull;

import dev.trivet.localio.EarlySync;
import dev.trivet.localio.PendingFiles;
import dev.trivet.tree.FileAccess;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Downloads to a file. The file appears under its name only when it is complete, and has the owner,
 * group, permissions and ACL of the one that it replaces. A device or pipe is written to instead of
 * replaced.
 */
public final class AtomicDownload {
  /** The same limit as in Linux. */
  private static final int MAX_LINKS = 40;

  private AtomicDownload() {}

  /** Writes the bytes and returns their metadata. */
  public interface Content<A> {
    A writeTo(OutputStream out) throws IOException;
  }

  /**
   * Writes the file, and returns what the content returned.
   *
   * @param named the destination; a link is followed
   */
  public static <A> A into(Path named, Content<A> content) throws IOException {
    return into(named, false, content);
  }

  /** The same for a file that only its owner may read, whatever the replaced one allowed. */
  public static <A> A intoPrivate(Path named, Content<A> content) throws IOException {
    return into(named, true, content);
  }

  private static <A> A into(Path named, boolean isPrivate, Content<A> content) throws IOException {
    // The kernel follows the links here: those in /dev/fd lead to pipes, which have no path.
    if (Files.exists(named) && !Files.isRegularFile(named)) {
      try (OutputStream out = Files.newOutputStream(named, StandardOpenOption.WRITE)) {
        return content.writeTo(out);
      }
    }
    try (PendingFiles files = new PendingFiles()) {
      A known = into(files, followed(named), isPrivate, content, (_, _) -> {});
      files.commit();
      return known;
    }
  }

  /** Sets further attributes of a complete file. */
  interface Finisher<A> {
    void apply(Path file, A known) throws IOException;
  }

  /** Writes a regular file as one of many. It has its name, durably, when they are committed. */
  static <A> A into(
      PendingFiles files, Path file, boolean isPrivate, Content<A> content, Finisher<A> finisher)
      throws IOException {
    PosixFileAttributes old = PendingFiles.find(file);
    AtomicReference<A> known = new AtomicReference<>();
    files.putFile(
        file,
        /* replaces= */ true,
        // The new content may be as private as the old.
        isPrivate || old != null,
        out -> {
          try (EarlySync sync = new EarlySync(out)) {
            known.set(content.writeTo(sync.stream()));
          }
        },
        part -> {
          finisher.apply(part, requireNonNull(known.get()));
          if (old != null) {
            FileAccess.handOver(file, part, isPrivate);
          }
        });
    return requireNonNull(known.get());
  }

  /** Resolves links, even if the target does not exist yet. */
  private static Path followed(Path named) throws IOException {
    Path file = named;
    for (int links = 0; links < MAX_LINKS && Files.isSymbolicLink(file); links++) {
      file = file.resolveSibling(Files.readSymbolicLink(file));
    }
    return file;
  }
}
