package dev.trivet.localio;

import com.google.common.collect.AbstractIterator;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A map of byte strings that holds at most 4 MiB on the heap. Thread-safe.
 *
 * <p>Entries are appended to a log, and a hash table has their offsets. When one bucket is full,
 * all are split in one sequential pass. Both are {@link ScratchFile}s: unlike the directory of an
 * embedded database, they vanish with a killed process, and a small map works on a full disk.
 */
public final class DiskMap implements Iterable<DiskMap.Entry>, AutoCloseable {
  /** A key and its value. */
  public record Entry(ByteString key, ByteString value) {}

  /** A key's hash, which is never 0, and its entry's offset in the log. */
  private static final int SLOT_BYTES = Integer.BYTES + Long.BYTES;

  private static final int BUCKET_BYTES = 128 * SLOT_BYTES;

  /** Whether the entry was superseded, and the lengths of its key and value. */
  private static final int HEADER_BYTES = 1 + Short.BYTES + Integer.BYTES;

  /** Most entries take one read of this size. */
  private static final int READ_BYTES = 128;

  private record Logged(long offset, int length, boolean isSuperseded, Entry entry) {}

  /** The slot that has a key, or else the free one that would get it. */
  private record Slot(long offset, int hash, @Nullable Logged logged) {}

  private final HashFunction hashing = Hashing.sipHash24(ThreadLocalRandom.current().nextLong(), 0);

  @GuardedBy("this") private final ScratchFile log = new ScratchFile();

  @GuardedBy("this") private ScratchFile table = new ScratchFile();

  /** This many leading bits of a hash select its bucket. */
  @GuardedBy("this") private int bucketBits;

  @GuardedBy("this") private long size;

  public DiskMap() {
    table.append(new byte[BUCKET_BYTES]);
  }

  /** A number as a key or value. */
  public static ByteString bytes(long number) {
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
  }

  /** The big-endian number in the first eight bytes. */
  public static long number(ByteString bytes) {
    return bytes.asReadOnlyByteBuffer().getLong();
  }

  public synchronized long size() {
    return size;
  }

  public synchronized @Nullable ByteString get(ByteString key) {
    Logged logged = size == 0 ? null : find(key).logged();
    return logged == null ? null : logged.entry().value();
  }

  public boolean contains(ByteString key) {
    return get(key) != null;
  }

  /** Adds a key with an empty value unless it is present, and returns whether it was added. */
  public boolean add(ByteString key) {
    return update(key, old -> old == null ? ByteString.EMPTY : old) == null;
  }

  public void put(ByteString key, ByteString value) {
    var _ = update(key, _ -> value);
  }

  /**
   * Computes a key's value from its former one, which is returned. Null stands for none.
   *
   * @param change must not use this map
   */
  public synchronized @Nullable ByteString update(
      ByteString key, Function<@Nullable ByteString, ByteString> change) {
    Slot slot = find(key);
    Logged logged = slot.logged();
    if (logged == null) {
      append(slot, key, change.apply(null));
      size++;
      return null;
    }
    ByteString old = logged.entry().value();
    ByteString value = change.apply(old);
    if (value.size() != old.size()) {
      log.overwrite(logged.offset(), new byte[] {1});
      append(slot, key, value);
    } else if (!value.equals(old)) {
      log.overwrite(logged.offset() + HEADER_BYTES + key.size(), value.toByteArray());
    }
    return old;
  }

  @GuardedBy("this") private void append(Slot slot, ByteString key, ByteString value) {
    if (key.size() > Short.MAX_VALUE) {
      throw new IllegalArgumentException("a key of " + key.size() + " bytes is too long");
    }
    ByteBuffer entry = ByteBuffer.allocate(HEADER_BYTES + key.size() + value.size());
    entry.put((byte) 0).putShort((short) key.size()).putInt(value.size());
    key.copyTo(entry);
    value.copyTo(entry);
    long offset = log.size();
    log.append(entry.array());
    table.overwrite(
        slot.offset(), ByteBuffer.allocate(SLOT_BYTES).putInt(slot.hash()).putLong(offset).array());
  }

  @GuardedBy("this") private Slot find(ByteString key) {
    int hash = hashing.hashBytes(key.toByteArray()).asInt() | 1;
    while (true) {
      long start = (Integer.toUnsignedLong(hash) >>> (Integer.SIZE - bucketBits)) * BUCKET_BYTES;
      ByteBuffer bucket = ByteBuffer.wrap(table.read(start, BUCKET_BYTES));
      for (int at = 0; at < BUCKET_BYTES; at += SLOT_BYTES) {
        int found = bucket.getInt(at);
        if (found == 0) {
          return new Slot(start + at, hash, null);
        }
        if (found == hash) {
          Logged logged = read(bucket.getLong(at + Integer.BYTES));
          if (logged.entry().key().equals(key)) {
            return new Slot(start + at, hash, logged);
          }
        }
      }
      splitBuckets();
    }
  }

  @GuardedBy("this") private void splitBuckets() {
    ScratchFile larger = new ScratchFile();
    try {
      for (long start = 0; start < table.size(); start += BUCKET_BYTES) {
        ByteBuffer bucket = ByteBuffer.wrap(table.read(start, BUCKET_BYTES));
        ByteBuffer low = ByteBuffer.allocate(BUCKET_BYTES);
        ByteBuffer high = ByteBuffer.allocate(BUCKET_BYTES);
        for (int at = 0; at < BUCKET_BYTES && bucket.getInt(at) != 0; at += SLOT_BYTES) {
          ByteBuffer half = (bucket.getInt(at) << bucketBits) < 0 ? high : low;
          half.put(bucket.slice(at, SLOT_BYTES));
        }
        larger.append(low.array());
        larger.append(high.array());
      }
    } catch (RuntimeException e) {
      larger.close();
      throw e;
    }
    table.close();
    table = larger;
    bucketBits++;
  }

  private synchronized Logged read(long offset) {
    byte[] bytes = log.read(offset, (int) Math.min(READ_BYTES, log.size() - offset));
    ByteBuffer header = ByteBuffer.wrap(bytes);
    boolean isSuperseded = header.get() != 0;
    int keyEnd = HEADER_BYTES + header.getShort();
    int end = keyEnd + header.getInt();
    ByteString all =
        UnsafeByteOperations.unsafeWrap(end > bytes.length ? log.read(offset, end) : bytes);
    return new Logged(
        offset,
        end,
        isSuperseded,
        new Entry(all.substring(HEADER_BYTES, keyEnd), all.substring(keyEnd, end)));
  }

  /**
   * The entries in the order in which they were added. One whose value changes its length counts as
   * added again. Entries that are added after this call are left out.
   */
  @Override
  public synchronized Iterator<Entry> iterator() {
    long end = log.size();
    return new AbstractIterator<Entry>() {
      private long offset;

      @Override
      protected @Nullable Entry computeNext() {
        while (offset < end) {
          Logged logged = read(offset);
          offset += logged.length();
          if (!logged.isSuperseded()) {
            return logged.entry();
          }
        }
        return endOfData();
      }
    };
  }

  @Override
  public synchronized void close() {
    log.close();
    table.close();
  }
}
