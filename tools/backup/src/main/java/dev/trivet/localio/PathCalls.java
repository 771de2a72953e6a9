package dev.trivet.localio;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** What a copy needs of a file system beyond the {@code java.nio} API. */
public interface PathCalls {
  /** For the default file system. */
  PathCalls LOCAL = new LocalCalls();

  /** The path from which the file system creates a symbolic link with these bytes. */
  Path linkTarget(ByteString target);

  /** Null if the file has no such attribute, or its file system has none at all. */
  @Nullable ByteString xattr(Path file, ByteString name) throws IOException;

  /** Removes the attribute if the value is null. */
  void setXattr(Path file, ByteString name, @Nullable ByteString value) throws IOException;

  /** Does not follow a link. */
  void setTimes(Path file, long modifiedNanos, long accessedNanos) throws IOException;
}
