package dev.trivet.mount.shared;

import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.MountState;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.FileSystemSource;
import dev.trivet.files.sharing.FrontEnd;
import dev.trivet.mount.caches.EntryAttributes;
import dev.trivet.mount.caches.KernelListings;
import dev.trivet.mount.caches.KernelVersion;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.proto.resume.SavedLock;
import dev.trivet.proto.sharing.VolumeChange;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A mount of a shared volume: its file system, and the kernel's pages, which follow the changes of
 * the other mounts. Thread-safe.
 */
public final class SharedMount implements FileSystemSource {
  /**
   * What a mount inherits from the process that served it before.
   *
   * @param base higher than every number that was given to an update or a handle
   * @param openFiles finds the open files in the given file system
   */
  public record Resumption(
      long base, Function<FileSystem, Handover> openFiles, List<SavedLock> locks) {}

  private final VolumeFiles files;
  private final KernelPages pages;
  private final MappedWrites mapped;
  private final FrontEnd kernel = new Kernel();
  private final EntryAttributes entryAttributes =
      new EntryAttributes(this::tryDropAttributes, System::nanoTime, KernelVersion.running());

  // Null until the kernel is connected.
  private volatile @Nullable KernelChannel channel;
  private volatile @Nullable KernelListings listings;

  private SharedMount(MountState state) {
    files = new VolumeFiles(state);
    pages = new KernelPages(this::isOpen);
    mapped = new MappedWrites(files.openFiles(), pages);
  }

  /**
   * Joins the volume's other mounts. Blocks.
   *
   * @throws TrivetException VOLUME_IN_USE if another mount stays alone for too long
   */
  public static SharedMount join(MountState state) {
    // A mount that is alone and has died holds up the next one until its session has expired.
    return start(state, mount -> mount.files.sharing().join(mount.kernel, SessionRetries.PATIENCE));
  }

  /** Continues the mount of another process, with the same session. Blocks. */
  public static SharedMount resume(MountState state, Resumption previous) {
    return start(
        state,
        mount -> {
          VolumeFiles files = mount.files;
          Runnable reopen = () -> previous.openFiles().apply(files).restore(files);
          mount.pages.continueAfter(previous.base());
          files.sharing().resume(mount.kernel, previous.base(), previous.locks(), reopen);
        });
  }

  private static SharedMount start(MountState state, Consumer<SharedMount> join) {
    SharedMount mount = new SharedMount(state);
    try {
      join.accept(mount);
      return mount;
    } catch (RuntimeException e) {
      mount.close();
      throw e;
    }
  }

  /** Lets this mount drop the kernel's pages. Those of an inherited open file may be outdated. */
  public void connect(KernelChannel kernel) {
    channel = kernel;
    pages.connect(kernel);
    files.openFiles().all().forEach(file -> pages.changed(file.number(), () -> true));
  }

  /** Passes the other mounts' changes on to the kernel's listings. */
  public void connectListings(KernelListings listings) {
    this.listings = listings;
  }

  public EntryAttributes entryAttributes() {
    return entryAttributes;
  }

  private boolean tryDropAttributes(long inode) {
    KernelChannel connected = channel;
    return connected == null || connected.tryDropAttributes(inode);
  }

  private boolean isOpen(long inode) {
    return files.openFiles().find(inode) != null;
  }

  public VolumeFiles files() {
    return files;
  }

  @Override
  public FileSystem enter() {
    return files.enter();
  }

  @Override
  public void leave() {
    files.leave();
  }

  @Override
  public void forget(long inode) {
    files.forget(inode);
  }

  @Override
  public long uncommittedBytes() {
    return files.uncommittedBytes();
  }

  @Override
  public boolean isCommitted() {
    return files.isCommitted();
  }

  @Override
  public void commitAll() {
    files.commitAll();
  }

  @Override
  public List<Long> lostWrites() {
    return files.lostWrites();
  }

  /** Whether no other mount shares the volume now. */
  public boolean isAlone() {
    return files.isAlone();
  }

  public KernelPages pages() {
    return pages;
  }

  /**
   * Mapped pages of a file were accepted. May block.
   *
   * @param handle the number from {@link KernelPages#nextHandle}
   */
  public void pagesWrittenBack(long inode, long handle) {
    mapped.writtenBack(inode, handle);
    reportConflict();
    files.locks().pagesWrittenBack(inode);
  }

  private void reportConflict() {
    long inode = mapped.takeConflict();
    if (inode != 0) {
      files.sharing().reportMappedConflict(inode);
    }
  }

  /**
   * As {@link KernelPages#awaitCurrent(long)}, before a process gets a lock. It also waits for all
   * outdated names, since a lock may guard any of them.
   */
  public void refreshPages(long inode) throws InterruptedException {
    files.sharing().awaitExpired(_ -> true);
    long position = files.sharing().position();
    // A notification that is repeated later would make the kernel ignore the size that it fetches.
    var _ = entryAttributes.hasDropped(position);
    pages.awaitCurrent(inode);
    mapped.refreshed(position);
  }

  /** As {@link #refreshPages}, but returns false instead of waiting. */
  public boolean tryRefreshPages(long inode) {
    long position = files.sharing().position();
    boolean isCurrent = !files.sharing().hasOutdatedName(_ -> true) && pages.isCurrent(inode);
    if (isCurrent) {
      mapped.refreshed(position);
    }
    return isCurrent;
  }

  @Override
  public void close() {
    pages.close();
    files.close();
  }

  private final class Kernel implements FrontEnd {
    @Override
    public void changed(VolumeChange change) {
      change
          .getWrittenList()
          .forEach(inode -> mapped.writtenElsewhere(inode, change.getPosition()));
      KernelListings connected = listings;
      for (long inode : change.getInodesList()) {
        entryAttributes.changed(inode, change.getPosition());
        pages.changed(inode, () -> isOpen(inode));
        if (connected != null) {
          connected.changed(inode, change.getPosition());
        }
      }
    }

    @Override
    public boolean hasDropped(long position) {
      KernelListings connected = listings;
      return entryAttributes.hasDropped(position)
          && (connected == null || connected.hasDropped(position));
    }

    @Override
    public void tick() {
      entryAttributes.removeDelivered();
      reportConflict();
    }
  }
}
