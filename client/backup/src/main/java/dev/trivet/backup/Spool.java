package dev.trivet.backup;

import static java.util.Objects.requireNonNull;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.backup.MetadataFile;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;

/** Chunks of rows in a private temporary file, which has no name once it is open. Thread-safe. */
final class Spool implements AutoCloseable {
  private final FileChannel file;
  private final Map<MetadataFile, Long> offsets = new HashMap<>();
  private long endOffset;

  Spool() {
    String directory = System.getenv().getOrDefault("TMPDIR", "");
    Path parent = Path.of(directory.isEmpty() ? System.getProperty("java.io.tmpdir") : directory);
    try {
      Path path = Files.createTempFile(parent, "trivet-backup", "");
      file =
          FileChannel.open(
              path,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
    } catch (IOException e) {
      throw failure(e);
    }
  }

  synchronized void put(MetadataFile chunk, byte[] payload) {
    if (offsets.putIfAbsent(chunk, endOffset) == null) {
      try {
        for (ByteBuffer left = ByteBuffer.wrap(payload); left.hasRemaining(); ) {
          endOffset += file.write(left, endOffset);
        }
      } catch (IOException e) {
        throw failure(e);
      }
    }
  }

  synchronized boolean has(MetadataFile chunk) {
    return offsets.containsKey(chunk);
  }

  synchronized byte[] get(MetadataFile chunk) {
    long offset = requireNonNull(offsets.get(chunk));
    ByteBuffer payload = ByteBuffer.allocate(Math.toIntExact(chunk.getSizeBytes()));
    try {
      while (payload.hasRemaining()) {
        if (file.read(payload, offset + payload.position()) < 0) {
          throw new EOFException();
        }
      }
    } catch (IOException e) {
      throw failure(e);
    }
    return payload.array();
  }

  @Override
  public void close() {
    try {
      file.close();
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private static TrivetException failure(IOException cause) {
    return ErrorCode.LOCAL_IO.exception(
        "cannot use a temporary file for the backup's rows (TMPDIR sets its directory): "
            + FileErrors.describe(cause),
        cause);
  }
}
