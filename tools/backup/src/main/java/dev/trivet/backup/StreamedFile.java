package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.tree.Range;
import dev.trivet.tree.TreeFile;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** A blob or a key's value as a file, which can be read only from its start to its end. */
record StreamedFile(long sizeBytes, long modifiedMillis, Content content) implements TreeFile {
  /** Passes on all bytes in order. */
  interface Content {
    void copyTo(Sink sink) throws IOException;
  }

  @Override
  public Attributes attributes() {
    long nanos = TimeUnit.MILLISECONDS.toNanos(modifiedMillis);
    return Attributes.newBuilder()
        .setMode(Modes.REGULAR | 0600)
        .setSizeBytes(sizeBytes)
        .setModifyTimeNanos(nanos)
        .setAccessTimeNanos(nanos)
        .build();
  }

  @Override
  public ByteString read(long offset, int length) {
    throw new UnsupportedOperationException("only the whole file can be read");
  }

  /** The range is the whole file, which has no holes. */
  @Override
  public void copyTo(Range range, Sink sink) throws IOException {
    content.copyTo(sink);
  }
}
