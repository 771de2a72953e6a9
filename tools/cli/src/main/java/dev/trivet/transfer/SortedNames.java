package dev.trivet.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.primitives.Ints;
import dev.trivet.localio.ScratchFile;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sorts any number of names into {@link ObjectListing#KEY_ORDER}: an external merge sort in a
 * {@link ScratchFile}. Not thread-safe.
 */
public final class SortedNames implements AutoCloseable {
  private static final int MEMORY_BYTES = 8 << 20;
  private static final int OVERHEAD_BYTES = 24;
  private static final int MAX_RUNS = 128;

  private final int memoryBytes;
  private final List<byte[]> buffered = new ArrayList<>();

  /** Each reads one sorted range of the file. */
  private final List<Iterator<byte[]>> runs = new ArrayList<>();

  private ScratchFile file = new ScratchFile();
  private long bufferedBytes;

  public SortedNames() {
    this(MEMORY_BYTES);
  }

  SortedNames(int memoryBytes) {
    this.memoryBytes = memoryBytes;
  }

  public void add(String name) {
    byte[] bytes = name.getBytes(UTF_8);
    buffered.add(bytes);
    bufferedBytes += bytes.length + OVERHEAD_BYTES;
    if (bufferedBytes > memoryBytes) {
      spill();
    }
  }

  /** The names in order. Call it once, after the last {@link #add}. */
  public Iterator<String> sorted() {
    return Iterators.transform(mergeWith(runs), bytes -> new String(bytes, UTF_8));
  }

  private void spill() {
    if (runs.size() < MAX_RUNS) {
      addRun(mergeWith(List.of()));
    } else {
      try (ScratchFile _ = file) {
        Iterator<byte[]> all = mergeWith(runs);
        file = new ScratchFile();
        runs.clear();
        addRun(all);
      }
    }
    buffered.clear();
    bufferedBytes = 0;
  }

  private Iterator<byte[]> mergeWith(List<Iterator<byte[]>> others) {
    buffered.sort(Arrays::compareUnsigned);
    List<Iterator<byte[]>> sources = new ArrayList<>(others);
    sources.add(buffered.iterator());
    return Iterators.mergeSorted(sources, Arrays::compareUnsigned);
  }

  private void addRun(Iterator<byte[]> names) {
    long start = file.size();
    while (names.hasNext()) {
      byte[] name = names.next();
      file.append(Ints.toByteArray(name.length));
      file.append(name);
    }
    runs.add(read(file, start, file.size()));
  }

  private static Iterator<byte[]> read(ScratchFile run, long start, long end) {
    return new AbstractIterator<>() {
      private long offset = start;

      @Override
      protected byte @Nullable [] computeNext() {
        if (offset == end) {
          return endOfData();
        }
        int length = Ints.fromByteArray(run.read(offset, Integer.BYTES));
        offset += Integer.BYTES + length;
        return run.read(offset - length, length);
      }
    };
  }

  @Override
  public void close() {
    file.close();
  }
}
