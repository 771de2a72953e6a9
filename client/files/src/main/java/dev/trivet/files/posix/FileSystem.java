package dev.trivet.files.posix;

import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.files.cache.DirectoryName;
import dev.trivet.files.cache.Listing;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.PunchHole;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.xattr.Xattrs;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The operations of a mounted volume on inode numbers, independent of the kernel's protocol.
 *
 * <p>Methods may block, and fail with {@link ErrnoException} or {@link
 * dev.trivet.errors.TrivetException}. They are thread-safe, given what the kernel ensures: a
 * directory has one change at a time, and so has a file's size.
 */
public interface FileSystem {
  /** The longest time for which the kernel may cache a name or attributes of a shared volume. */
  int CACHE_SECONDS = 1;

  /** What statfs shows. */
  record Usage(long totalBytes, long freeBytes, long inodes) {}

  /** Null if there is no such name. */
  @Nullable Attributes lookup(long parent, ByteString name);

  /**
   * How long the kernel may cache the result of a lookup, which the calling thread is about to
   * send.
   *
   * @param found null if there is no such name
   */
  int entrySeconds(long parent, ByteString name, @Nullable Attributes found);

  /** How long the kernel may cache the attributes that come with a name. */
  default int entryAttributeSeconds() {
    return CACHE_SECONDS;
  }

  /** Creates a file of any type. An unnamed one is open, and needs a {@link #close}. */
  Attributes make(MakeNode node);

  /** Opens a regular file, which is created if it does not exist. Needs a {@link #close}. */
  Attributes create(MakeNode node, OpenFlags flags);

  Attributes link(Link link);

  void unlink(long parent, ByteString name);

  void removeDirectory(long parent, ByteString name);

  void rename(Rename rename);

  /**
   * RENAME_WHITEOUT: renames, and creates a node at the old name in the same atomic change.
   *
   * @param rename not an exchange
   * @throws ErrnoException EINVAL if this is not supported
   */
  default void rename(Rename rename, MakeNode whiteout) {
    throw new ErrnoException(Errno.EINVAL);
  }

  /** The names of a directory, for a {@link Listing}. */
  Listing.Source names(long directory);

  /** The root is its own parent. */
  long parent(long directory);

  /** The attributes of a listed name, if the cache knows that it still refers to that inode. */
  @Nullable Attributes peek(long directory, DirectoryName listed);

  /** Makes all changes of names, and all closed files, durable. On the root, open files too. */
  void syncDirectory(long directory);

  Attributes attributes(long inode);

  /** A new size or modification time is ordered after all earlier writes. */
  Attributes setAttributes(SetAttributes change);

  Xattrs xattrs(long inode);

  /** Changes an attribute. Fails with EEXIST or ENODATA if the change's condition does not hold. */
  void setXattr(SetXattr change);

  /** Sets the access ACL, and with it the mode. */
  void setAccessAcl(long inode, PosixAcl acl, boolean dropsSetGroupId);

  /** Returns false if there is no such attribute. */
  boolean removeXattr(long inode, ByteString name);

  /**
   * Adds a handle, which needs a {@link #close}.
   *
   * @return false if the kernel's page cache may have bytes that the cluster never got
   * @throws ErrnoException ESTALE if the file was removed since the kernel looked it up
   */
  boolean open(long inode);

  /** Removes a handle. Does not block. */
  void close(long inode);

  /** Fills the target from its position to its limit, or to the end of the file. */
  void read(long inode, long offset, ByteBuffer target);

  /**
   * Returns how many bytes were accepted.
   *
   * @param mayBeShort whether to accept the part that fits in the quota if not all does
   */
  int write(long inode, long offset, ByteBuffer data, boolean mayBeShort);

  /** Writes at the end of the file, and returns how many bytes were accepted. */
  int append(long inode, ByteBuffer data);

  /**
   * A write has failed, but its bytes may be in the kernel's page cache.
   *
   * @param isLost whether no program got the error, so that each later fsync must fail
   */
  void writeFailed(long inode, boolean isLost);

  /**
   * What closing a writable descriptor does.
   *
   * @param await waits for a future, unless the caller has been killed
   */
  void flush(long inode, Consumer<CompletableFuture<Void>> await);

  /**
   * Orders a file's writes before every later change of the volume, so that a crash cannot lose
   * them and keep that change.
   *
   * @param await as in {@link #flush}
   */
  void orderWrites(long inode, Consumer<CompletableFuture<Void>> await);

  /** Makes a file durable. Fails with EIO if bytes of it were ever dropped. */
  void sync(long inode);

  void allocate(Allocate range);

  void punchHole(PunchHole range);

  /** The next hole or data at or after an offset; the file's size if there is none. */
  long seek(long inode, long offset, boolean wantsHole);

  /** Returns how many bytes were copied. */
  long copy(CopyRange range);

  Usage usage();

  /** Called every few seconds: refreshes the free space and commits data that has waited long. */
  void writeBackOld();

  /** Commits all changes, and the data of all files that have a name. */
  void syncAll();
}
