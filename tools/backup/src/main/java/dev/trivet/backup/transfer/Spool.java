package dev.trivet.backup.transfer;

import com.google.common.collect.Iterables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.localio.DiskMap;
import dev.trivet.proto.backup.MetadataFile;
import java.util.function.Function;

/** A limited amount of chunks of rows in a temporary file. Thread-safe. */
public final class Spool implements AutoCloseable {
  /** Lets tests reach the limit. */
  public static final String LIMIT_PROPERTY = "trivet.backup.spool-bytes";

  private final long limitBytes = Long.getLong(LIMIT_PROPERTY, 256 << 20);

  /** By hash. */
  private final DiskMap chunks = new DiskMap();

  @GuardedBy("this") private long sizeBytes;

  /** Returns false if the chunk does not fit. */
  public synchronized boolean offer(MetadataFile chunk, byte[] payload) {
    if (sizeBytes + payload.length > limitBytes) {
      return false;
    }
    chunks.put(chunk.getHash(), UnsafeByteOperations.unsafeWrap(payload));
    sizeBytes += payload.length;
    return true;
  }

  /** The chunk from here, or else from the source. */
  public byte[] get(MetadataFile chunk, Function<MetadataFile, byte[]> source) {
    ByteString payload = chunks.get(chunk.getHash());
    return payload == null ? source.apply(chunk) : payload.toByteArray();
  }

  public Iterable<ByteString> payloads() {
    return Iterables.transform(chunks, DiskMap.Entry::value);
  }

  @Override
  public void close() {
    chunks.close();
  }
}
