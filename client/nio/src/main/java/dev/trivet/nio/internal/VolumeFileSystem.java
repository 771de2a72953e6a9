package dev.trivet.nio.internal;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.MapMaker;
import dev.trivet.nio.internal.vfs.Inodes;
import dev.trivet.nio.internal.vfs.Names;
import dev.trivet.nio.internal.vfs.Volume;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An open volume. Its working directory is its root. Thread-safe. */
final class VolumeFileSystem extends FileSystem {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeFileSystem.class);
  private static final Duration EXIT_WAIT = Duration.ofSeconds(10);

  final VolumeUri root;
  final Volume volume;
  final Names names;
  final Inodes inodes;
  final FileStore store;
  final LockTable locks = new LockTable();

  private final VolumeProvider provider;
  private final Runnable onClose;
  private final Thread exitHook = new Thread(this::syncQuietly, "trivet-files-exit");
  private final ReentrantLock closing = new ReentrantLock();

  /** The open channels and watch services, for as long as they are reachable. */
  private final Set<Closeable> resources =
      Collections.newSetFromMap(new MapMaker().weakKeys().makeMap());

  private volatile boolean isOpen = true;

  VolumeFileSystem(VolumeProvider provider, VolumeUri root, Volume volume, Runnable onClose) {
    this.provider = provider;
    this.root = root;
    this.volume = volume;
    this.onClose = onClose;
    this.names = new Names(volume);
    this.inodes = new Inodes(volume);
    this.store = new VolumeStore(volume);
  }

  /**
   * The hook stores the changes from before the exit. It does not close the file system, because
   * the program's own hooks may still use it. Their calls store their own changes.
   */
  void syncAtExit(boolean isWanted) {
    try {
      if (isWanted) {
        Runtime.getRuntime().addShutdownHook(exitHook);
      } else {
        Runtime.getRuntime().removeShutdownHook(exitHook);
      }
    } catch (IllegalStateException e) {
      LOG.debug("the JVM is already exiting", e);
    }
  }

  private void syncQuietly() {
    try {
      volume.sync(EXIT_WAIT);
    } catch (IOException e) {
      if (isOpen) {
        LOG.error("failed to store all changes of the volume {} before exiting", volume.name(), e);
      }
    }
  }

  /** Closes the resource with this file system, unless it is {@link #untrack untracked} first. */
  <T extends Closeable> T track(T resource) {
    resources.add(resource);
    if (!isOpen) {
      throw new ClosedFileSystemException();
    }
    return resource;
  }

  void untrack(Closeable resource) {
    resources.remove(resource);
  }

  /** Makes all changes durable, including those of open files, or throws. */
  @Override
  public void close() throws IOException {
    closing.lock();
    try {
      if (isOpen) {
        isOpen = false;
        release();
      }
    } finally {
      closing.unlock();
    }
  }

  private void release() throws IOException {
    try {
      volume.close();
    } finally {
      syncAtExit(false);
      onClose.run();
      for (Closeable resource : resources) {
        resource.close();
      }
    }
  }

  @Override
  public FileSystemProvider provider() {
    return provider;
  }

  @Override
  public boolean isOpen() {
    return isOpen;
  }

  @Override
  public boolean isReadOnly() {
    return volume.isReadOnly();
  }

  @Override
  public String getSeparator() {
    return "/";
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    return List.of(getPath("/"));
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    return List.of(store);
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return NamedAttributes.VIEWS;
  }

  @Override
  public Path getPath(String first, String... more) {
    StringBuilder joined = new StringBuilder(first);
    for (String next : more) {
      joined.append(joined.isEmpty() ? "" : "/").append(requireNonNull(next));
    }
    return VolumePath.parse(this, joined.toString());
  }

  @Override
  public PathMatcher getPathMatcher(String syntaxAndPattern) {
    int colon = syntaxAndPattern.indexOf(':');
    checkArgument(colon > 0, "expected SYNTAX:PATTERN, got '%s'", syntaxAndPattern);
    String text = syntaxAndPattern.substring(colon + 1);
    Pattern pattern =
        switch (syntaxAndPattern.substring(0, colon).toLowerCase(Locale.ROOT)) {
          case "glob" -> Glob.compile(text);
          case "regex" -> Pattern.compile(text);
          default ->
              throw new UnsupportedOperationException(
                  "the syntax must be glob or regex: " + syntaxAndPattern);
        };
    return path -> pattern.matcher(path.toString()).matches();
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    return new Principals();
  }

  @Override
  public WatchService newWatchService() {
    return track(new VolumeWatchService(this));
  }

  @Override
  public String toString() {
    return root.toUri().toString();
  }
}
