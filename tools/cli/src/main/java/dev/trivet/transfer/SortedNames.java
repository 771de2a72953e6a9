package dev.trivet.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sorts any number of names into {@link ObjectListing#KEY_ORDER}: an external merge sort. Its
 * temporary files have no name, so a killed command leaves none behind. Not thread-safe.
 */
public final class SortedNames implements AutoCloseable {
  private static final int MEMORY_BYTES = 8 << 20;
  private static final int OVERHEAD_BYTES = 24;
  private static final int MAX_RUNS = 128;

  private final int memoryBytes;
  private final List<byte[]> buffered = new ArrayList<>();
  private final List<FileChannel> runs = new ArrayList<>();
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
    List<FileChannel> merged = runs.size() < MAX_RUNS ? List.of() : List.copyOf(runs);
    try {
      FileChannel run = temporaryFile();
      runs.add(run);
      DataOutputStream out =
          new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(run)));
      for (Iterator<byte[]> names = mergeWith(merged); names.hasNext(); ) {
        byte[] name = names.next();
        out.writeInt(name.length);
        out.write(name);
      }
      out.writeInt(-1);
      out.flush();
      run.position(0);
    } catch (IOException e) {
      throw failure(e);
    }
    discard(merged);
    buffered.clear();
    bufferedBytes = 0;
  }

  private Iterator<byte[]> mergeWith(List<FileChannel> files) {
    buffered.sort(Arrays::compareUnsigned);
    List<Iterator<byte[]>> sources = new ArrayList<>(List.of(buffered.iterator()));
    files.forEach(file -> sources.add(read(file)));
    return Iterators.mergeSorted(sources, Arrays::compareUnsigned);
  }

  private static Iterator<byte[]> read(FileChannel run) {
    DataInputStream in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(run)));
    return new AbstractIterator<>() {
      @Override
      protected byte @Nullable [] computeNext() {
        try {
          int length = in.readInt();
          return length < 0 ? endOfData() : in.readNBytes(length);
        } catch (IOException e) {
          throw failure(e);
        }
      }
    };
  }

  private static FileChannel temporaryFile() throws IOException {
    String configured = System.getenv().getOrDefault("TMPDIR", "");
    Path directory =
        Path.of(configured.isEmpty() ? System.getProperty("java.io.tmpdir") : configured);
    return FileChannel.open(
        Files.createTempFile(directory, "trivet-names", null),
        StandardOpenOption.READ,
        StandardOpenOption.WRITE,
        StandardOpenOption.DELETE_ON_CLOSE);
  }

  private void discard(List<FileChannel> files) {
    try {
      for (FileChannel file : files) {
        runs.remove(file);
        file.close();
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private static TrivetException failure(IOException cause) {
    return ErrorCode.LOCAL_IO.exception(
        "cannot sort the names in a temporary file (TMPDIR sets its directory): "
            + FileErrors.describe(cause),
        cause);
  }

  @Override
  public void close() {
    discard(List.copyOf(runs));
  }
}
