package dev.trivet.mount.resume;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A mount's session and open files, in a mapped file. It is current whenever the process dies, and
 * costs no system call per request. It need not survive a reboot, so it is never synced.
 *
 * <p>The file is a header and a table with one slot for each open file, and for each open directory
 * whose listing the kernel may cache. Thread-safe; changes after {@link #close} are ignored.
 */
public final class ResumeFile implements AutoCloseable {
  /** An open file. */
  public record Entry(long inode, int handles, boolean isTemporary) {}

  /** A property of the mount. */
  public enum Flag {
    /** Nothing that was acknowledged would be lost with the process. */
    CLEAN(1),
    /** The kernel sends the longer form of SETXATTR. */
    SETXATTR_FLAGS(2),
    /** A write has failed, so the kernel may cache bytes that the cluster never got. */
    DISTRUSTS_PAGES(4),
    /** The table could not hold an open file. */
    INCOMPLETE(8);

    private final int bit;

    Flag(int bit) {
      this.bit = bit;
    }
  }

  /** "TRVMNT01". A new layout needs a new value, and this one must stay readable. */
  private static final long MAGIC = 0x5452564d4e543031L;

  private static final int SESSION_OFFSET = 8;
  private static final int EPOCH_OFFSET = 16;
  private static final int DEVICE_OFFSET = 24;
  private static final int MOUNTED_OFFSET = 32;
  private static final int FLAGS_OFFSET = 40;
  private static final int SLOT_COUNT_OFFSET = 44;
  private static final int HEADER_BYTES = 64;

  // A slot: the inode, its number of handles, and 1 if it was created with O_TMPFILE.
  private static final int HANDLES_OFFSET = 8;
  private static final int TEMPORARY_OFFSET = 12;
  private static final int SLOT_BYTES = 16;

  /** In the place of that 1, for a directory. It has no handles, so older versions skip it. */
  private static final int LISTING = 2;

  private static final int MAX_SLOTS = 1 << 20;
  private static final long FILE_BYTES = HEADER_BYTES + (long) MAX_SLOTS * SLOT_BYTES;
  private static final int GROWTH_BYTES = 4096;

  private final FileChannel channel;
  private final Arena arena;
  private final MemorySegment content;

  /** The offset of each open inode's slot. */
  private final Map<Long, Long> slots = new HashMap<>();

  /** The same for the directories. */
  private final Map<Long, Long> listingSlots = new HashMap<>();

  private final Deque<Long> freeSlots = new ArrayDeque<>();
  private boolean isClosed;

  @SuppressWarnings("MustBeClosedChecker") // The arena is closed with this object.
  private ResumeFile(FileChannel channel) throws IOException {
    this.channel = channel;
    this.arena = Arena.ofShared();
    this.content = channel.map(FileChannel.MapMode.READ_WRITE, 0, FILE_BYTES, arena);
  }

  /** Replaces the file with one for a new mount. */
  public static ResumeFile create(Path path, long sessionId, long mountedMillis)
      throws IOException {
    Files.deleteIfExists(path);
    FileChannel channel = FileChannel.open(path, CREATE_NEW, READ, WRITE);
    try {
      allocate(channel, 0);
      ResumeFile file = new ResumeFile(channel);
      file.content.set(JAVA_LONG, SESSION_OFFSET, sessionId);
      file.content.set(JAVA_LONG, MOUNTED_OFFSET, mountedMillis);
      file.content.set(JAVA_LONG, 0, MAGIC);
      return file;
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /** Opens the file of a process that no longer uses it. */
  public static ResumeFile open(Path path) throws IOException {
    FileChannel channel = FileChannel.open(path, READ, WRITE);
    if (channel.size() != FILE_BYTES) {
      channel.close();
      throw new IOException(path + " has an unknown format");
    }
    ResumeFile file = new ResumeFile(channel);
    int count = file.content.get(JAVA_INT, SLOT_COUNT_OFFSET);
    if (file.content.get(JAVA_LONG, 0) != MAGIC || count < 0 || count > MAX_SLOTS) {
      file.close();
      throw new IOException(path + " has an unknown format");
    }
    for (long slot = offset(0); slot < offset(count); slot += SLOT_BYTES) {
      if (file.handles(slot) > 0) {
        file.slots.put(file.content.get(JAVA_LONG, slot), slot);
      } else if (file.content.get(JAVA_INT, slot + TEMPORARY_OFFSET) == LISTING) {
        file.listingSlots.put(file.content.get(JAVA_LONG, slot), slot);
      } else {
        file.freeSlots.add(slot);
      }
    }
    return file;
  }

  /** A store into a hole of a full file system would raise SIGBUS; a write fails cleanly. */
  private static void allocate(FileChannel channel, long offset) throws IOException {
    int length = (int) Math.min(GROWTH_BYTES, FILE_BYTES - offset);
    if (channel.write(ByteBuffer.allocate(length), offset) != length) {
      throw new IOException("no space for the state of a mount");
    }
  }

  private static long offset(int slotNumber) {
    return HEADER_BYTES + (long) slotNumber * SLOT_BYTES;
  }

  private int handles(long slot) {
    return content.get(JAVA_INT, slot + HANDLES_OFFSET);
  }

  public synchronized long sessionId() {
    return content.get(JAVA_LONG, SESSION_OFFSET);
  }

  /** When the first process mounted the volume, since the epoch. */
  public synchronized long mountedMillis() {
    return content.get(JAVA_LONG, MOUNTED_OFFSET);
  }

  /** How often the mount has been resumed. */
  public synchronized long epoch() {
    return content.get(JAVA_LONG, EPOCH_OFFSET);
  }

  public synchronized long nextEpoch() {
    content.set(JAVA_LONG, EPOCH_OFFSET, epoch() + 1);
    return epoch();
  }

  /** MAJOR:MINOR of the kernel's mount. */
  public synchronized String device() {
    return content.get(JAVA_INT, DEVICE_OFFSET) + ":" + content.get(JAVA_INT, DEVICE_OFFSET + 4);
  }

  public synchronized void setDevice(String device) {
    int colon = device.indexOf(':');
    content.set(JAVA_INT, DEVICE_OFFSET, Integer.parseInt(device.substring(0, colon)));
    content.set(JAVA_INT, DEVICE_OFFSET + 4, Integer.parseInt(device.substring(colon + 1)));
  }

  public synchronized boolean has(Flag flag) {
    return !isClosed && (content.get(JAVA_INT, FLAGS_OFFSET) & flag.bit) != 0;
  }

  public synchronized void set(Flag flag, boolean isOn) {
    if (!isClosed) {
      int flags = content.get(JAVA_INT, FLAGS_OFFSET);
      content.set(JAVA_INT, FLAGS_OFFSET, isOn ? flags | flag.bit : flags & ~flag.bit);
    }
  }

  synchronized void addHandle(long inode, boolean isTemporary) {
    if (isClosed) {
      return;
    }
    Long slot = slots.get(inode);
    if (slot == null) {
      slot = takeSlot(slots, inode, isTemporary ? 1 : 0);
    }
    if (slot != null) {
      content.set(JAVA_INT, slot + HANDLES_OFFSET, handles(slot) + 1);
    }
  }

  synchronized void addListing(long directory) {
    if (!isClosed && !listingSlots.containsKey(directory)) {
      var _ = takeSlot(listingSlots, directory, LISTING);
    }
  }

  synchronized void removeListing(long directory) {
    Long slot = listingSlots.remove(directory);
    if (slot != null && !isClosed) {
      content.set(JAVA_INT, slot + TEMPORARY_OFFSET, 0);
      freeSlots.add(slot);
    }
  }

  /** The directories that have an open handle through which the kernel caches their listing. */
  public synchronized List<Long> listings() {
    return List.copyOf(listingSlots.keySet());
  }

  /** Null if the table is full. */
  private @Nullable Long takeSlot(Map<Long, Long> taken, long inode, int kind) {
    try {
      long slot = freeSlots.isEmpty() ? addSlot() : freeSlots.removeLast();
      taken.put(inode, slot);
      content.set(JAVA_LONG, slot, inode);
      content.set(JAVA_INT, slot + TEMPORARY_OFFSET, kind);
      return slot;
    } catch (IOException _) {
      set(Flag.INCOMPLETE, true);
      return null;
    }
  }

  private Long addSlot() throws IOException {
    int count = content.get(JAVA_INT, SLOT_COUNT_OFFSET);
    if (count == MAX_SLOTS) {
      throw new IOException("too many open files");
    }
    if (offset(count) % GROWTH_BYTES == 0) {
      allocate(channel, offset(count));
    }
    content.set(JAVA_INT, SLOT_COUNT_OFFSET, count + 1);
    return offset(count);
  }

  synchronized void removeHandle(long inode) {
    Long slot = slots.get(inode);
    if (slot != null && !isClosed) {
      content.set(JAVA_INT, slot + HANDLES_OFFSET, handles(slot) - 1);
      if (handles(slot) == 0) {
        slots.remove(inode);
        freeSlots.add(slot);
      }
    }
  }

  /** After a crash a count may be too high, which only keeps an unlinked file until the unmount. */
  public synchronized List<Entry> openFiles() {
    return slots.values().stream()
        .map(slot ->
            new Entry(
                content.get(JAVA_LONG, slot),
                handles(slot),
                content.get(JAVA_INT, slot + TEMPORARY_OFFSET) != 0))
        .toList();
  }

  /** The file stays. */
  @Override
  public synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      arena.close();
      try {
        channel.close();
      } catch (IOException _) {
        // Nothing was buffered.
      }
    }
  }
}
