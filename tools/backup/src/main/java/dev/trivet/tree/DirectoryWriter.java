package dev.trivet.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.DiskMap;
import dev.trivet.localio.FileErrors;
import dev.trivet.localio.PendingFiles;
import dev.trivet.localio.RawPaths;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes a tree to a path of a {@code java.nio} file system. Java cannot create devices, FIFOs and
 * sockets, or set most extended attributes, so these are left out. Directories are merged, and
 * never replace or give way to a file.
 *
 * <p>Each name is checked before it is used, which does not protect against a process that swaps a
 * directory for a symbolic link in between.
 */
public final class DirectoryWriter implements TreeTarget.Browsable {
  /** What a copy takes from its source. */
  public enum Keeps {
    /** Only the data, for a source that is a stream. */
    DATA,
    /** As cp: the time, and a new file's permissions without set-ID bits. */
    PERMISSIONS,
    /** Also the owners. It is an error if they cannot be set. */
    OWNERS,
    /** As a restore: all that can be set, with a warning for the rest. */
    EVERYTHING
  }

  /** Observes a copy. */
  public interface Listener {
    default void copied(long bytes) {}

    /** The entry is a device, a FIFO or a socket. */
    default void leftOut(TreeEntry entry) {}

    /** Some attributes of an entry are not kept. */
    default void warn(String warning, String path) {}
  }

  private static final int SET_ID_BITS = Modes.SET_USER_ID | Modes.SET_GROUP_ID;

  private final Path root;
  private final Keeps keeps;
  private final Function<ByteString, Path> linkTargets;
  private final Listener listener;
  private final PendingFiles files = new PendingFiles();

  /** The new directories as {@code DirectoryEntry}s with a path for a name, numbered from 0. */
  private final DiskMap created = new DiskMap();

  /** The directory that was used last. All names on its path were seen to be directories. */
  private String checkedPath = "";

  private Path checked;

  /**
   * Writes nothing yet.
   *
   * @param root becomes the source's root, which may be a file; a link here is not followed
   * @param linkTargets makes the path from which the file system creates a link with these bytes
   */
  public DirectoryWriter(
      Path root, Keeps keeps, Function<ByteString, Path> linkTargets, Listener listener) {
    this.root = root;
    this.checked = root;
    this.keeps = keeps;
    this.linkTargets = linkTargets;
    this.listener = listener;
  }

  @Override
  public int typeAt(String path) throws IOException {
    PosixFileAttributes found = find(locate(path));
    return found == null ? 0 : found.isDirectory() ? Modes.DIRECTORY : Modes.REGULAR;
  }

  private @Nullable PosixFileAttributes find(Path path) throws IOException {
    return PendingFiles.find(files.current(path), NOFOLLOW_LINKS);
  }

  /** Creates the directories that an archive has not listed. */
  private Path locate(String path) throws IOException {
    if (path.equals(TreeEntry.ROOT)) {
      return root;
    }
    String parent = TreeEntry.parentOf(path);
    if (!parent.equals(checkedPath)) {
      Path directory = root;
      for (String name : Splitter.on('/').split(parent)) {
        directory = name.equals(".") ? root : RawPaths.child(directory, TreeEntry.bytes(name));
        if (!isDirectory(directory)) {
          files.createDirectories(directory);
        }
      }
      checked = directory;
      checkedPath = parent;
    }
    return RawPaths.child(checked, TreeEntry.nameOf(path));
  }

  /** False if nothing is there. Throws if anything else is. */
  private boolean isDirectory(Path path) throws IOException {
    PosixFileAttributes found = find(path);
    if (found != null && !found.isDirectory()) {
      throw ErrorCode.NOT_A_DIRECTORY.exception("cannot replace " + path + " with a directory");
    }
    return found != null;
  }

  @Override
  public long add(TreeEntry entry) throws IOException {
    if (!Set.of(Modes.DIRECTORY, Modes.REGULAR, Modes.SYMBOLIC_LINK).contains(entry.type())) {
      listener.leftOut(entry);
      return LEFT_OUT;
    }
    if (entry.isRoot()) {
      files.createDirectories(Objects.requireNonNullElse(root.toAbsolutePath().getParent(), root));
    }
    Path target = locate(entry.path());
    if (entry.isDirectory()) {
      addDirectory(target, entry);
      return 0;
    }
    PosixFileAttributes old = find(target);
    if (old != null && old.isDirectory()) {
      throw ErrorCode.IS_A_DIRECTORY.exception(
          "cannot replace the directory " + target + " with a file");
    }
    // A restore must not overwrite a file that appears meanwhile.
    boolean replaces = old != null || keeps != Keeps.EVERYTHING;
    if (!entry.hardLink().isEmpty()) {
      Path first = locate(entry.hardLink());
      files.putLink(target, replaces, part -> Files.createLink(part, files.current(first)));
      return 0;
    }
    if (entry.type() == Modes.REGULAR) {
      try {
        return addFile(target, entry, replaces, old != null && old.isRegularFile());
      } catch (IOException e) {
        throw e instanceof FileSystemException ? e : FileErrors.renaming(target, e);
      }
    }
    files.putLink(
        target,
        replaces,
        part -> {
          Files.createSymbolicLink(part, linkTargets.apply(entry.attributes().getSymlinkTarget()));
          setAttributes(part, entry.path(), entry.attributes());
        });
    return 0;
  }

  private void addDirectory(Path target, TreeEntry entry) throws IOException {
    Attributes source = entry.attributes();
    if (!isDirectory(target)) {
      // The final attributes as far as possible, in case this copy is stopped and repeated.
      Attributes open = source.toBuilder().setMode(source.getMode() | 0700).build();
      files.createDirectories(target, PendingFiles.permissions(open.getMode()));
      if (keeps == Keeps.EVERYTHING) {
        setAttributes(target, entry.path(), open);
      }
      DirectoryEntry.Builder record =
          DirectoryEntry.newBuilder().setName(TreeEntry.bytes(entry.path())).setAttributes(source);
      created.put(DiskMap.bytes(created.size()), record.build().toByteString());
    } else if (keeps == Keeps.OWNERS && !entry.isRoot()) {
      // A directory that the user has named, such as the current one, keeps its owner.
      files.change(target, directory -> setOwner(directory, source.getUid(), source.getGid()));
    }
  }

  private long addFile(Path target, TreeEntry entry, boolean replaces, boolean replacesFile)
      throws IOException {
    AtomicLong written = new AtomicLong();
    // As with cp, a file that is overwritten keeps its permissions and its owner.
    boolean inherits = replacesFile && keeps != Keeps.EVERYTHING;
    files.putFile(
        target,
        replaces,
        /* isPrivate= */ inherits || keeps != Keeps.DATA,
        out -> {
          long size =
              entry
                  .file()
                  .copyTo((offset, bytes) -> {
                    write(out, offset, bytes.asReadOnlyByteBuffer());
                    listener.copied(bytes.size());
                    written.addAndGet(bytes.size());
                  });
          if (written.get() < size && out.size() < size) {
            write(out, size - 1, ByteBuffer.allocate(1));
          }
          if (replacesFile && !PendingFiles.isLocal(target)) {
            // A volume must have accepted the data before the old file goes.
            out.force(true);
          }
        },
        part -> {
          if (inherits && keeps != Keeps.OWNERS) {
            setOwner(part, number(target, "unix:uid"), number(target, "unix:gid"));
          }
          Attributes.Builder wanted = entry.attributes().toBuilder();
          if (inherits) {
            wanted.setMode(Modes.REGULAR | (number(target, "unix:mode") & 0777));
          }
          if (keeps != Keeps.DATA) {
            setAttributes(part, entry.path(), wanted.build());
          } else if (inherits) {
            Files.setAttribute(part, "unix:mode", wanted.getMode() & 0777);
          }
        });
    return written.get();
  }

  private int number(Path file, String attribute) throws IOException {
    return (Integer) Files.getAttribute(files.current(file), attribute, NOFOLLOW_LINKS);
  }

  private static void write(FileChannel channel, long offset, ByteBuffer bytes) throws IOException {
    for (long at = offset; bytes.hasRemaining(); ) {
      at += channel.write(bytes, at);
    }
  }

  private void setAttributes(Path path, String name, Attributes source) throws IOException {
    boolean isLink = Modes.type(source) == Modes.SYMBOLIC_LINK;
    boolean isRestore = keeps == Keeps.EVERYTHING;
    if (isRestore && source.getXattrBytes() > 0) {
      listener.warn("extended attributes and ACLs are restored only into a volume", name);
    }
    if (isRestore || !isLink) {
      Files.getFileAttributeView(path, BasicFileAttributeView.class, NOFOLLOW_LINKS)
          .setTimes(
              FileTime.from(source.getModifyTimeNanos(), TimeUnit.NANOSECONDS),
              isRestore ? FileTime.from(source.getAccessTimeNanos(), TimeUnit.NANOSECONDS) : null,
              null);
    }
    int mode =
        source.getMode() & (isRestore || Modes.isDirectory(source) ? Modes.PERMISSION_BITS : 0777);
    try {
      if (isRestore || keeps == Keeps.OWNERS) {
        setOwner(path, source.getUid(), source.getGid());
      }
    } catch (FileSystemException e) {
      if (!isRestore) {
        throw e;
      }
      listener.warn("owners are not restored (" + FileErrors.reason(e) + ")", name);
      mode &= ~SET_ID_BITS;
    }
    if (!isLink) {
      Files.setAttribute(path, "unix:mode", mode, NOFOLLOW_LINKS);
    }
  }

  private static void setOwner(Path path, int uid, int gid) throws IOException {
    Files.setAttribute(path, "unix:uid", uid, NOFOLLOW_LINKS);
    Files.setAttribute(path, "unix:gid", gid, NOFOLLOW_LINKS);
  }

  /** Directories get their times and modes last, and the deepest first. */
  @Override
  public void finish() throws IOException {
    files.publish();
    for (long number = created.size() - 1; number >= 0; number--) {
      DirectoryEntry record =
          DirectoryEntry.parseFrom(requireNonNull(created.get(DiskMap.bytes(number))));
      String path = record.getName().toString(ISO_8859_1);
      files.change(
          locate(path), directory -> setAttributes(directory, path, record.getAttributes()));
    }
    files.commit();
  }

  @Override
  public void close() throws IOException {
    try (DiskMap _ = created) {
      files.close();
    }
  }
}
