package dev.trivet.files.names;

import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.changes.ReplacedNames;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of one {@code open} with {@code O_CREAT}.
 *
 * <p>Another mount can create a name before each attempt to create it, and remove it before each
 * lookup. The call then opens a file that had the name while the call was running, as if it had
 * come just before the removal. The cluster keeps such a file as an orphan. Confined to one thread.
 */
public final class CreateRace {
  /** Reached only if each of those files is gone before it can be opened. */
  private static final int MAX_ATTEMPTS = 16;

  private final Namespace names;
  private final MetadataCache cache;
  private final ReplacedNames replaced;
  private final MakeNode node;
  private int attempts;

  /** The last inode that may have lost the name before this call began. */
  private long earlier;

  CreateRace(Namespace names, MetadataCache cache, ReplacedNames replaced, MakeNode node) {
    this.names = names;
    this.cache = cache;
    this.replaced = replaced;
    this.node = node;
  }

  /**
   * Begins an attempt, and returns the file to open; null if it is to be created.
   *
   * @throws ErrnoException ESTALE after too many attempts
   */
  public @Nullable Attributes findExisting() {
    if (++attempts > MAX_ATTEMPTS) {
      throw new ErrnoException(Errno.ESTALE);
    }
    Attributes found = names.lookup(node.getParent(), node.getName());
    if (found != null || attempts == 1) {
      return found;
    }
    long last = replaced.lastInode(node.getParent(), node.getName());
    if (attempts == 2) {
      // The first rejection has brought the feed up to date.
      earlier = last;
    }
    return last == earlier || last == 0 ? null : findInode(last);
  }

  private @Nullable Attributes findInode(long inode) {
    try {
      return cache.run(() -> cache.reference(inode).visibleAttributes());
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.NO_ENTRY) {
        throw e;
      }
      return null;
    }
  }
}
