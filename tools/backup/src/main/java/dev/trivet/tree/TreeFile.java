package dev.trivet.tree;

import com.google.protobuf.ByteString;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Xattr;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A file of any type, or a directory, in the source of a copy. */
public interface TreeFile {
  /** The size of the pieces in which a file is copied. */
  int PIECE_BYTES = 1 << 20;

  /** Receives bytes of a file. */
  interface Sink {
    void accept(long offset, ByteString bytes) throws IOException;
  }

  /** The files in a directory. */
  interface Listing extends Closeable {
    /** Null at the end. */
    @Nullable TreeFile next() throws IOException;

    @Override
    default void close() throws IOException {}
  }

  /** A file that is not in a source, with the present time. */
  static TreeFile empty(int mode) {
    long now = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
    return new TreeFile() {
      @Override
      public Attributes attributes() {
        return Attributes.newBuilder()
            .setMode(mode)
            .setModifyTimeNanos(now)
            .setAccessTimeNanos(now)
            .build();
      }

      @Override
      public ByteString read(long offset, int length) {
        return ByteString.EMPTY;
      }
    };
  }

  /** The name in its directory; empty if it has none. */
  default ByteString name() {
    return ByteString.EMPTY;
  }

  /** The inode and the link count identify hard links. They are 0 if the source lacks them. */
  Attributes attributes();

  /** False if its modification time is the nearest that the attributes can hold. */
  default boolean hasExactTime() {
    return true;
  }

  default List<Xattr> xattrs() throws IOException {
    return List.of();
  }

  /** The ranges of a regular file that are not holes, in order and in whole blocks. */
  default List<Range> data() {
    long size = attributes().getSizeBytes();
    return size == 0 ? List.of() : List.of(new Range(0, size));
  }

  /** Exactly these bytes of a regular file. Each call must continue after the previous one. */
  ByteString read(long offset, int length) throws IOException;

  /** Passes on all data of a regular file, in any order, and returns its size. */
  default long copyTo(Sink sink) throws IOException {
    for (Range range : data()) {
      copyTo(range, sink);
    }
    return attributes().getSizeBytes();
  }

  /** Passes on a range in order, under the rule of {@link #read}. */
  default void copyTo(Range range, Sink sink) throws IOException {
    for (long at = range.offset(); at < range.end(); at += PIECE_BYTES) {
      sink.accept(at, read(at, (int) Math.min(PIECE_BYTES, range.end() - at)));
    }
  }

  /** The content of a directory. An archive's directories have none. */
  default Listing list() throws IOException {
    return () -> null;
  }

  /** Null if the directory has no such name. */
  default @Nullable TreeFile child(ByteString name) throws IOException {
    return null;
  }
}
