package dev.trivet.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Splitter;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.localio.DiskMap;
import dev.trivet.localio.DistinctNames;
import dev.trivet.localio.EarlySync;
import dev.trivet.localio.FileErrors;
import dev.trivet.localio.PartFiles;
import dev.trivet.localio.PathCalls;
import dev.trivet.localio.PendingFiles;
import dev.trivet.localio.RawPaths;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.proto.files.XattrList;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes a tree to a path of a {@code java.nio} file system. Java cannot create devices, FIFOs and
 * sockets, so these are left out, as are extended attributes other than ACLs. Directories are
 * merged, and never replace or give way to a file.
 *
 * <p>Each name is checked before it is used, which does not protect against a process that swaps a
 * directory for a symbolic link in between.
 */
public final class DirectoryWriter implements TreeTarget.Browsable {
  /** Every disk stores the times from 1981 to 2037, in steps of at most two seconds. */
  private static final long SAFE_FROM_NANOS = TimeUnit.DAYS.toNanos(11 * 366);

  private static final long SAFE_TO_NANOS = TimeUnit.DAYS.toNanos(68 * 365);
  private static final Duration COARSEST_STEP = Duration.ofSeconds(2);

  /** The modes of so many entries are read back, to find a disk that ignores them. */
  private static final int CHECKED_MODES = 16;

  private final Path root;
  private final Keeps keeps;
  private final PathCalls calls;
  private final CopyListener listener;

  /** Gets the failures and warnings from all threads. */
  private final FileWriters writers;

  private final PendingFiles files = new PendingFiles(this::failToName);
  private final DistinctNames names = new DistinctNames(files);

  /**
   * The directories to finish, numbered from 0: each a {@code DirectoryEntry} with a path for a
   * name, and an {@code XattrList}.
   */
  private final DiskMap directories = new DiskMap();

  /**
   * The markers of the parents that this copy has created, by their paths. Those below them have
   * none.
   */
  private final Map<String, Path> markers = new LinkedHashMap<>();

  private String source = "";

  /** The directory that was used last. All names on its path were seen to be directories. */
  private String checkedPath = "";

  private Path checked;
  private final AtomicInteger checkedModes = new AtomicInteger();

  /**
   * Writes nothing yet.
   *
   * @param root becomes the source's root, which may be a file; a link here is not followed
   */
  public DirectoryWriter(Path root, Keeps keeps, PathCalls calls, CopyListener listener) {
    this.root = root;
    this.checked = root;
    this.keeps = keeps;
    this.calls = calls;
    this.listener = listener;
    this.writers = new FileWriters(listener);
  }

  /** Names the copy's source in its markers. */
  public DirectoryWriter from(String name) {
    source = name;
    return this;
  }

  /**
   * Whether an interrupted copy from this source has created a directory with {@link #addParent}.
   */
  public static boolean isUnfinished(Path directory, String source) {
    return Files.exists(markerOf(directory, source), NOFOLLOW_LINKS);
  }

  private static Path markerOf(Path directory, String source) {
    return directory.resolveSibling(
        PartFiles.markerFor(String.valueOf(directory.getFileName()), source));
  }

  @Override
  public @Nullable TreeFile fileAt(String path) throws IOException {
    Path target = locate(path, /* createsParents= */ false);
    return target == null ? null : find(target);
  }

  private @Nullable LocalFile find(Path path) throws IOException {
    try {
      return LocalFile.entry(files.current(path), calls);
    } catch (NoSuchFileException _) {
      return null;
    }
  }

  /** Creates the directories that the source has not listed. */
  private Path locate(String path) throws IOException {
    return requireNonNull(locate(path, /* createsParents= */ true));
  }

  private @Nullable Path locate(String path, boolean createsParents) throws IOException {
    if (path.equals(TreeEntry.ROOT)) {
      if (createsParents) {
        files.createDirectories(
            Objects.requireNonNullElse(root.toAbsolutePath().getParent(), root));
      }
      return root;
    }
    String parent = TreeEntry.parentOf(path);
    if (!parent.equals(checkedPath)) {
      Path directory = root;
      for (String name : Splitter.on('/').split(parent)) {
        directory = name.equals(".") ? root : child(directory, TreeEntry.bytes(name));
        if (!isDirectory(directory)) {
          if (!createsParents) {
            return null;
          }
          createImplied(directory);
        }
      }
      checked = directory;
      checkedPath = parent;
    }
    return child(checked, TreeEntry.nameOf(path));
  }

  private Path child(Path directory, ByteString name) throws IOException {
    Path child = RawPaths.child(directory, name);
    names.claim(child);
    return child;
  }

  private void createImplied(Path directory) throws IOException {
    files.createDirectories(
        directory, PendingFiles.permissions(keeps == Keeps.PRIVATE ? 0700 : 0777));
  }

  /** False if nothing is there. Throws if anything else is. */
  private boolean isDirectory(Path path) throws IOException {
    PosixFileAttributes found = PendingFiles.find(files.current(path), NOFOLLOW_LINKS);
    if (found != null) {
      TreeEntry.requireSameKind(path.toString(), found.isDirectory(), /* isDirectory= */ true);
    }
    return found != null;
  }

  @Override
  public void addParent(TreeEntry directory) throws IOException {
    String path = directory.path();
    Path target = locate(path);
    if (markers.keySet().stream().noneMatch(marked -> path.startsWith(marked + "/"))) {
      Path marker = markerOf(target, source);
      if (!isUnfinished(target, source)) {
        if (isDirectory(target)) {
          openIfReadOnly(target, path);
          return;
        }
        Files.createFile(marker);
      }
      markers.put(path, marker);
    }
    addDirectory(target, directory);
  }

  /** A restore may fill the caller's own read-only directory, which gets its attributes back. */
  private void openIfReadOnly(Path directory, String path) throws IOException {
    LocalFile old = requireNonNull(find(directory));
    if (keeps == Keeps.EVERYTHING
        && (old.attributes().getMode() & 0200) == 0
        && !Files.isWritable(directory)) {
      addDirectory(directory, new TreeEntry(path, old, ""));
    }
  }

  @Override
  public long add(TreeEntry entry) throws IOException {
    writers.report();
    if (entry.isSpecial()) {
      listener.leftOut(entry);
      return LEFT_OUT;
    }
    Path target = locate(entry.path());
    if (entry.isDirectory()) {
      addDirectory(target, entry);
      return 0;
    }
    LocalFile old = find(target);
    if (old != null) {
      TreeEntry.requireSameKind(
          target.toString(), Modes.isDirectory(old.attributes()), /* isDirectory= */ false);
    }
    // A restore must not overwrite a file that appears meanwhile.
    boolean replaces = old != null || (keeps != Keeps.EVERYTHING && keeps != Keeps.PRIVATE);
    if (!entry.hardLink().isEmpty()) {
      if (entry.attributes().getLinks() <= 1) {
        // An archive does not announce that a file has further names.
        writers.await();
      }
      Path first = locate(entry.hardLink());
      files.putLink(target, replaces, part -> Files.createLink(part, files.current(first)));
      return 0;
    }
    Metadata wanted = decide(entry, old);
    if (entry.type() == Modes.REGULAR) {
      return addFile(new NewFile(target, entry.path(), wanted, replaces, old != null), entry);
    }
    files.putLink(
        target,
        replaces,
        part -> {
          Files.createSymbolicLink(part, calls.linkTarget(entry.attributes().getSymlinkTarget()));
          setAttributes(part, entry.path(), wanted);
        });
    return 0;
  }

  private Metadata decide(TreeEntry entry, @Nullable TreeFile old) throws IOException {
    return keeps.decide(Metadata.of(entry.file()), old == null ? null : Metadata.of(old));
  }

  private void addDirectory(Path target, TreeEntry entry) throws IOException {
    boolean exists = isDirectory(target);
    if (keeps == Keeps.PRIVATE) {
      createImplied(target);
      return;
    }
    LocalFile old = exists ? find(target) : null;
    Metadata wanted = decide(entry, old);
    // The caller can fill it, and no file in it is ever open to more users than at the end.
    int open = wanted.permissions() | 0700;
    if (old == null) {
      files.createDirectories(target, PendingFiles.permissions(open));
    } else if (!keeps.keepsOwners()) {
      open |= old.attributes().getMode() & Modes.SET_GROUP_ID;
    }
    try {
      if (wanted.hasOwner()) {
        var _ = FileAccess.grant(target, wanted.withPermissions(open), calls);
      }
    } catch (FileSystemException _) {
      // It may take files nonetheless. Finishing it fails again, and reports that.
    }
    ByteString.Output record = ByteString.newOutput();
    DirectoryEntry.newBuilder()
        .setName(TreeEntry.bytes(entry.path()))
        .setAttributes(wanted.attributes())
        .build()
        .writeDelimitedTo(record);
    XattrList.newBuilder().addAllXattrs(wanted.xattrs()).build().writeTo(record);
    directories.put(DiskMap.bytes(directories.size()), record.toByteString());
  }

  /**
   * A regular file to write.
   *
   * @param exists whether a file has its name
   */
  private record NewFile(
      Path target, String path, Metadata wanted, boolean replaces, boolean exists) {}

  private long addFile(NewFile file, TreeEntry entry) throws IOException {
    Attributes source =
        entry.attributes(); // A single file must fail its command, a link needs its file, and a
    // local one may grow.
    if (entry.isRoot()
        || source.getLinks() > 1
        || source.getSizeBytes() > FileWriters.MAX_FILE_BYTES
        || entry.file() instanceof LocalFile) {
      return write(file, entry.file()::copyTo);
    }
    // They are copied, because each may be a part of a large buffer.
    Map<Long, ByteString> pieces = new LinkedHashMap<>();
    long size =
        entry
            .file()
            .copyTo((offset, bytes) ->
                pieces.put(offset, UnsafeByteOperations.unsafeWrap(bytes.toByteArray())));
    writers.submit(
        entry.path(),
        size,
        () ->
            write(
                file,
                sink -> {
                  for (Map.Entry<Long, ByteString> piece : pieces.entrySet()) {
                    sink.accept(piece.getKey(), piece.getValue());
                  }
                  return size;
                }));
    return pieces.values().stream().mapToLong(ByteString::size).sum();
  }

  /** As {@link TreeFile#copyTo(TreeFile.Sink)}. */
  private interface Content {
    long copyTo(TreeFile.Sink sink) throws IOException;
  }

  /** Returns the bytes of data. Thread-safe. */
  @CanIgnoreReturnValue
  private long write(NewFile file, Content content) throws IOException {
    try {
      return put(file, content);
    } catch (IOException e) {
      throw e instanceof FileSystemException || e instanceof InterruptedIOException
          ? e
          : FileErrors.renaming(file.target(), e);
    }
  }

  private long put(NewFile file, Content content) throws IOException {
    AtomicLong written = new AtomicLong();
    boolean isLocal = PendingFiles.isLocal(file.target());
    boolean isAsAnyNewFile = keeps == Keeps.DATA && !file.wanted().hasOwner();
    files.putFile(
        file.target(),
        file.replaces(),
        /* isPrivate= */ !isAsAnyNewFile,
        out -> {
          long size;
          try (EarlySync sync = new EarlySync(out)) {
            size =
                content.copyTo((offset, bytes) -> {
                  write(out, offset, bytes);
                  sync.wrote(isLocal ? bytes.size() : 0);
                  listener.copied(bytes.size());
                  written.addAndGet(bytes.size());
                });
          }
          if (written.get() < size && out.size() < size) {
            write(out, size - 1, ByteString.copyFrom(new byte[1]));
          }
          if (file.exists() && !isLocal) {
            // A volume must have accepted the data before the old file goes.
            out.force(true);
          }
        },
        part -> {
          if (!isAsAnyNewFile) {
            setAttributes(part, file.path(), file.wanted());
          }
        });
    return written.get();
  }

  private static void write(FileChannel channel, long offset, ByteString bytes) throws IOException {
    long at = offset;
    for (ByteBuffer piece : bytes.asReadOnlyByteBufferList()) {
      while (piece.hasRemaining()) {
        at += channel.write(piece, at);
      }
    }
  }

  private void setAttributes(Path file, String path, Metadata wanted) throws IOException {
    if (keeps != Keeps.DATA) {
      setTimes(file, path, wanted.attributes());
    }
    FileAccess.Shortfall shortfall = FileAccess.grant(file, wanted, calls);
    FileSystemException ofOwner = shortfall.ofOwner();
    if (ofOwner != null && !keeps.warnsOfOwners()) {
      throw ofOwner;
    }
    if (ofOwner != null) {
      writers.warn("owners are not kept (" + FileErrors.reason(ofOwner) + ")", path);
    }
    if (shortfall.lacksAcl()) {
      writers.warn("ACLs are not kept, and the users that they name lose their access", path);
    }
    if (!wanted.otherXattrs().isEmpty()) {
      writers.warn("extended attributes are restored only into a volume", path);
    }
    if (Modes.isRegular(wanted.attributes())
        && checkedModes.getAndUpdate(count -> Math.min(count + 1, CHECKED_MODES)) < CHECKED_MODES) {
      if ((((Integer) Files.getAttribute(file, "unix:mode", NOFOLLOW_LINKS)
                  ^ shortfall.permissions())
              & 0777)
          != 0) {
        writers.warn(
            "the target does not keep permissions, so others may be able to read the files", path);
      }
    }
  }

  private void setTimes(Path file, String path, Attributes wanted) throws IOException {
    long nanos = wanted.getModifyTimeNanos();
    calls.setTimes(file, nanos, wanted.getAccessTimeNanos());
    if (nanos < SAFE_FROM_NANOS || nanos > SAFE_TO_NANOS) {
      Instant time = Instant.EPOCH.plusNanos(nanos);
      Instant stored = Files.getLastModifiedTime(file, NOFOLLOW_LINKS).toInstant();
      if (Duration.between(time, stored).abs().compareTo(COARSEST_STEP) > 0) {
        writers.failed(
            path, "it is copied without its time, " + time + ", which the target cannot store");
      }
    }
  }

  private void failToName(Path target, IOException failure) throws IOException {
    if (FileErrors.hitsAllFiles(failure)) {
      throw failure;
    }
    writers.failedLate(
        "./" + RawPaths.bytesOf(root.relativize(target)).toString(ISO_8859_1),
        FileErrors.reason(failure));
  }

  /** Directories get their times and modes last, and the deepest first. */
  @Override
  public void finish() throws IOException {
    writers.await();
    files.publish();
    for (long number = directories.size() - 1; number >= 0; number--) {
      InputStream record = requireNonNull(directories.get(DiskMap.bytes(number))).newInput();
      DirectoryEntry entry = DirectoryEntry.parseDelimitedFrom(record);
      Metadata wanted =
          new Metadata(entry.getAttributes(), XattrList.parseFrom(record).getXattrsList());
      String path = entry.getName().toString(ISO_8859_1);
      try {
        files.change(locate(path), directory -> setAttributes(directory, path, wanted));
      } catch (FileSystemException e) {
        if (FileErrors.hitsAllFiles(e)) {
          throw e;
        }
        writers.failed(path, "cannot set the directory's attributes: " + FileErrors.reason(e));
      }
    }
    files.commit();
    writers.report();
    if (!markers.isEmpty()) {
      for (Path marker : markers.values()) {
        files.delete(marker);
      }
      files.commit();
    }
  }

  @Override
  public void close() throws IOException {
    try (directories;
        names;
        files) {
      writers.await();
    }
  }
}
