package dev.trivet.localio;

import static java.util.Objects.requireNonNull;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes files so that none is ever incomplete under its name, also after a power cut. A file gets
 * a temporary name, is synced, and is then renamed. Where {@link DiskSyncs} can, that is done for a
 * batch of files at once. All changes are durable when {@link #commit} returns.
 *
 * <p>On a file system that is not local, such as a volume's, closing it makes the changes durable.
 * Thread-safe.
 */
public final class PendingFiles implements Closeable {
  /** Writes to a new file, or changes one. */
  public interface Step<T> {
    void apply(T file) throws IOException;
  }

  /** Learns that a complete file of a batch could not get its name. */
  public interface Failures {
    void add(Path target, IOException failure) throws IOException;
  }

  private static final int BATCH_FILES = 1000;
  private static final long BATCH_BYTES = 256 << 20;

  private record Pending(Path part, boolean replaces) {}

  private final Failures failures;
  private final DiskSyncs disks = new DiskSyncs();

  /** The complete files that wait for a sync, by their targets. */
  private final Map<Path, Pending> pending = new LinkedHashMap<>();

  /** The changed directories that need their own sync. */
  private final Set<Path> unsynced = new HashSet<>();

  /** All temporary files, for a command that is interrupted. */
  private final Set<Path> parts = ConcurrentHashMap.newKeySet();

  private final PartFiles names = new PartFiles();
  private final ExitHook cleanup = ExitHook.add(this::abandon);
  private volatile boolean isAbandoned;
  private long pendingBytes;

  /** The kernel reports a failure once, so a later sync would prove nothing. */
  private @Nullable TrivetException syncFailure;

  /** A file that cannot get its name fails the call that ends its batch. */
  public PendingFiles() {
    this((_, failure) -> {
      throw failure;
    });
  }

  public PendingFiles(Failures failures) {
    this.failures = failures;
  }

  private void abandon() {
    isAbandoned = true;
    parts.forEach(part -> discard(part, new InterruptedIOException()));
  }

  private void requireRunning() throws InterruptedIOException {
    if (isAbandoned) {
      throw new InterruptedIOException("the command was stopped");
    }
  }

  public static boolean isLocal(Path path) {
    return path.getFileSystem().equals(FileSystems.getDefault());
  }

  /** Null if there is no such file. Unlike {@link Files#exists}, it reports other errors. */
  public static @Nullable PosixFileAttributes find(Path path, LinkOption... options)
      throws IOException {
    try {
      return Files.readAttributes(path, PosixFileAttributes.class, options);
    } catch (NoSuchFileException _) {
      return null;
    }
  }

  /** The lowest nine bits of a mode, for a new file or directory. */
  public static FileAttribute<?> permissions(int mode) {
    StringBuilder text = new StringBuilder();
    for (int bit = 0; bit < 9; bit++) {
      text.append((mode & (0400 >> bit)) == 0 ? '-' : "rwx".charAt(bit % 3));
    }
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(text.toString()));
  }

  /** Where the file that was put under a name is now. Valid until the next change. */
  public synchronized Path current(Path target) {
    Pending file = pending.get(target);
    return file == null ? target : file.part();
  }

  /**
   * Writes a regular file. After a failure nothing is left of it.
   *
   * @param replaces whether a file that has the name may be replaced
   * @param isPrivate whether only its owner may read it until it gets its attributes
   */
  public void putFile(
      Path target,
      boolean replaces,
      boolean isPrivate,
      Step<FileChannel> content,
      Step<Path> attributes)
      throws IOException {
    boolean isBatched = isBatched(parentOf(target));
    AtomicLong size = new AtomicLong();
    Step<Path> write =
        part -> {
          Set<OpenOption> create = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
          try (FileChannel out =
              FileChannel.open(part, create, permissions(isPrivate ? 0600 : 0666))) {
            if (isLocal(part) && !isBatched) {
              PartFiles.protect(out);
            }
            content.apply(out);
            if (isLocal(part)) {
              // The file is still open, because its mode may forbid opening it again.
              attributes.apply(part);
              size.set(out.size());
              if (!isBatched) {
                out.force(true);
              }
            }
          }
          if (!isLocal(part)) {
            attributes.apply(part);
          }
        };
    put(target, replaces, isBatched, write, size);
  }

  /** As {@link #putFile}, for a symbolic or hard link, which the step creates. */
  public void putLink(Path target, boolean replaces, Step<Path> create) throws IOException {
    boolean isBatched = isBatched(parentOf(target));
    put(target, replaces, isBatched, create, new AtomicLong());
  }

  private void put(
      Path target, boolean replaces, boolean isBatched, Step<Path> create, AtomicLong size)
      throws IOException {
    Pending file = new Pending(partFor(target), replaces);
    parts.add(file.part());
    requireRunning();
    try {
      create.apply(file.part());
    } catch (IOException e) {
      discard(file.part(), e);
      requireRunning();
      throw naming(target, file.part(), e);
    } catch (RuntimeException e) {
      discard(file.part(), e);
      throw e;
    }
    add(target, file, isBatched, size.get());
  }

  Path partFor(Path target) {
    return names.next(target);
  }

  private synchronized void add(Path target, Pending file, boolean isBatched, long bytes)
      throws IOException {
    // A file that is renamed now may be a hard link to one that waits, or follow one of its name.
    if (!isBatched || pending.containsKey(target)) {
      publish();
    }
    if (!isBatched) {
      rename(file, target);
      changed(parentOf(target));
      return;
    }
    pending.put(target, file);
    pendingBytes += bytes;
    if (pending.size() >= BATCH_FILES || pendingBytes >= BATCH_BYTES) {
      publish();
    }
  }

  private void rename(Pending file, Path target) throws IOException {
    try {
      if (file.replaces()) {
        Files.move(file.part(), target, StandardCopyOption.ATOMIC_MOVE);
        if (isLocal(target)) {
          // Renaming a file over another of its names does nothing.
          Files.deleteIfExists(file.part());
        }
      } else {
        Files.move(file.part(), target);
      }
      parts.remove(file.part());
    } catch (IOException e) {
      discard(file.part(), e);
      requireRunning();
      throw naming(target, file.part(), e);
    }
  }

  private void discard(Path part, Exception cause) {
    try {
      Files.deleteIfExists(part);
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
    parts.remove(part);
  }

  /** The user knows nothing of the temporary file. */
  private static IOException naming(Path target, Path part, IOException error) {
    return error instanceof FileSystemException named && part.toString().equals(named.getFile())
        ? FileErrors.renaming(target, error)
        : error;
  }

  /** Creates a directory and its parents, as far as they do not exist. */
  public synchronized void createDirectories(Path directory, FileAttribute<?>... attributes)
      throws IOException {
    Deque<Path> missing = new ArrayDeque<>();
    for (Path at = directory.toAbsolutePath(); !Files.isDirectory(at); at = parentOf(at)) {
      missing.push(at);
    }
    for (Path each : missing) {
      boolean isBatched = isBatched(parentOf(each));
      Files.createDirectories(each, attributes);
      names.noteNew(each);
      if (!isBatched) {
        changed(parentOf(each));
      }
    }
  }

  /** Removes a file, if it exists. */
  public synchronized void delete(Path file) throws IOException {
    if (Files.deleteIfExists(file)) {
      changed(parentOf(file));
    }
  }

  /** Changes the attributes of a directory. */
  public synchronized void change(Path directory, Step<Path> change) throws IOException {
    if (!isLocal(directory) || isBatched(directory)) {
      change.apply(directory);
    } else {
      // Opened first, because its mode may forbid that afterwards.
      try (FileChannel channel = FileChannel.open(directory)) {
        change.apply(directory);
        DiskSyncs.force(channel);
        unsynced.remove(directory.toAbsolutePath());
      }
    }
  }

  private synchronized boolean isBatched(Path directory) throws IOException {
    return isLocal(directory) && disks.covers(directory);
  }

  private void changed(Path directory) {
    if (isLocal(directory) && unsynced.add(directory) && unsynced.size() >= BATCH_FILES) {
      sync();
    }
  }

  /** Gives all complete files their names, which are not durable yet. */
  public synchronized void publish() throws IOException {
    if (pending.isEmpty()) {
      return;
    }
    sync();
    for (Path target : List.copyOf(pending.keySet())) {
      try {
        rename(requireNonNull(pending.remove(target)), target);
      } catch (IOException e) {
        requireRunning();
        failures.add(target, e);
      }
    }
    pendingBytes = 0;
  }

  /** Makes all changes so far durable. */
  public synchronized void commit() throws IOException {
    publish();
    sync();
  }

  private void sync() {
    if (syncFailure != null) {
      throw ErrorCode.LOCAL_IO.exception(String.valueOf(syncFailure.getMessage()), syncFailure);
    }
    try {
      disks.sync();
      for (Path directory : unsynced) {
        DiskSyncs.syncDirectory(directory);
      }
      unsynced.clear();
    } catch (IOException e) {
      syncFailure = ErrorCode.LOCAL_IO.exception("cannot sync " + FileErrors.describe(e), e);
      throw syncFailure;
    }
  }

  private static Path parentOf(Path path) {
    return requireNonNull(path.toAbsolutePath().getParent());
  }

  /** After a failure of the copy, this keeps the files that are complete. */
  @Override
  public synchronized void close() throws IOException {
    try (disks;
        names;
        cleanup) {
      try {
        publish();
      } finally {
        for (Path part : parts) {
          Files.deleteIfExists(part);
        }
      }
    }
  }
}
