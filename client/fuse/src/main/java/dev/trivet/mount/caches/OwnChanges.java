package dev.trivet.mount.caches;

import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.OpenFlags;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.kernel.SentEntry;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells the kernel of an exclusive mount what its own changes have outdated, because no cache there
 * expires soon.
 *
 * <p>After most changes, the kernel only marks the attributes as invalid. A response to an earlier
 * GETATTR can still arrive and make the old ones valid again. A notification voids that response.
 * And after an error, the kernel assumes that nothing has changed, which is wrong if its caller was
 * killed or the change could not be committed in time. Thread-safe.
 */
public final class OwnChanges {
  private static final int SET_ID_BITS = Modes.SET_USER_ID | Modes.SET_GROUP_ID;

  /**
   * @param before what the name referred to; null if it was missing
   */
  private record Name(ChangedName name, @Nullable Attributes before) {}

  private final KernelChannel kernel;
  private final OutdatedNames outdated;
  private final DirectoryAttributes directories = new DirectoryAttributes();
  private final RemovedLinks removedLinks = new RemovedLinks(System::nanoTime);

  public OwnChanges(KernelChannel kernel, OutdatedNames outdated) {
    this.kernel = kernel;
    this.outdated = outdated;
  }

  /** Must be called before any request is handled; the result is for {@link #responding}. */
  public long count() {
    return directories.begin();
  }

  /** A successful response is about to be sent. Voids the attributes that may be outdated. */
  public void responding(long count, Request request) {
    switch (request.opcode()) {
      case Opcode.GETATTR, Opcode.STATX, Opcode.SETATTR ->
          responding(count, request.node(), request.pid());
      case Opcode.LOOKUP, Opcode.READDIRPLUS ->
          SentEntry.allIn(request).forEach(each -> responding(count, each.inode(), request.pid()));
      default -> {}
    }
  }

  private void responding(long count, long inode, int thread) {
    boolean isOvertaken = directories.responding(count, inode, thread);
    if (removedLinks.responding(inode, thread) || isOvertaken) {
      kernel.dropAttributes(inode);
    }
  }

  /** Must be called before a request that {@link Opcode#isChange} is handled. May block. */
  public Change begin(FileSystem files, Request request) {
    Change change = new Change(files, request.pid());
    for (ChangedName name : ChangedName.allIn(request)) {
      change.add(name, files.lookup(name.parent(), name.name()));
    }
    switch (request.opcode()) {
      case Opcode.LINK -> change.inodes.add(request.body().getLong(0));
      case Opcode.COPY_FILE_RANGE -> change.inodes.add(request.body().getLong(16));
      case Opcode.WRITE -> {
        change.inodes.add(request.node());
        // For an asynchronous direct write, the kernel invalidates when it is submitted.
        change.isKnownToKernel =
            !request.isPageWriteBack()
                && !new OpenFlags(request.body().getInt(32)).isDirect()
                && (files.attributes(request.node()).getMode() & SET_ID_BITS) == 0;
      }
      case Opcode.SETATTR -> {
        change.inodes.add(request.node());
        change.isKnownToKernel = true;
      }
      case Opcode.FALLOCATE, Opcode.SETXATTR, Opcode.REMOVEXATTR ->
          change.inodes.add(request.node());
      default -> {}
    }
    if (request.opcode() != Opcode.WRITE) {
      removedLinks.changing(change.inodes, request.pid());
    }
    // These are the name of an unlink and the target of a rename.
    Attributes removed = change.names.isEmpty() ? null : change.names.getLast().before();
    if (removed != null && removed.getLinks() > 1 && !Modes.isDirectory(removed)) {
      removedLinks.add(removed.getInode(), request.pid());
    }
    return change;
  }

  /** What one request may change. Confined to its thread. */
  public final class Change {
    private final FileSystem files;
    private final int thread;
    private final List<Name> names = new ArrayList<>(2);
    private final List<Long> parents = new ArrayList<>(2);
    private final List<Long> inodes = new ArrayList<>(2);

    /** Whether a successful response has the effect of a notification. */
    private boolean isKnownToKernel;

    private Change(FileSystem files, int thread) {
      this.files = files;
      this.thread = thread;
    }

    private void add(ChangedName name, @Nullable Attributes before) {
      names.add(new Name(name, before));
      if (!parents.contains(name.parent())) {
        parents.add(name.parent());
      }
      if (before != null) {
        inodes.add(before.getInode());
      }
    }

    /** The change is made, and its response is about to be sent. */
    public void made() {
      for (long parent : parents) {
        if (directories.changed(parent, thread)) {
          kernel.dropAttributes(parent);
        }
      }
      if (!isKnownToKernel) {
        inodes.forEach(kernel::dropAttributes);
      }
      if (parents.size() == 2) {
        names.forEach(this::dropListingOfMoved);
      }
    }

    /** The listing of a directory names its parent. */
    private void dropListingOfMoved(Name name) {
      if (name.before() != null && Modes.isDirectory(name.before())) {
        kernel.dropListing(name.before().getInode());
      }
    }

    /** The kernel has got an error, whether or not the change is made. May block. */
    public void failed() {
      List<ChangedName> changed = names.stream().filter(this::hasChanged).map(Name::name).toList();
      if (names.isEmpty() || !changed.isEmpty()) {
        parents.forEach(kernel::dropAttributes);
        inodes.forEach(kernel::dropAttributes);
      }
      changed.forEach(outdated::add);
    }

    private boolean hasChanged(Name each) {
      try {
        return inodeOf(files.lookup(each.name().parent(), each.name().name()))
            != inodeOf(each.before());
      } catch (TrivetException | ErrnoException _) {
        return true;
      }
    }

    private static long inodeOf(@Nullable Attributes found) {
      return found == null ? 0 : found.getInode();
    }
  }
}
