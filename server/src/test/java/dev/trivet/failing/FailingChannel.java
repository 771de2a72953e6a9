package dev.trivet.failing;

import dev.trivet.failing.Failure.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Path;

/** An open file whose writes and syncs may fail. */
final class FailingChannel extends ForwardingChannel {
  private final Failure failure;
  private final Path path;

  FailingChannel(FileChannel real, Failure failure, Path path) {
    super(real);
    this.failure = failure;
    this.path = path;
  }

  /** How a write is done, at the file's position or elsewhere. */
  private interface Writing {
    int write(ByteBuffer bytes) throws IOException;
  }

  private int write(ByteBuffer bytes, Writing writing) throws IOException {
    int allowed = failure.allowed(bytes.remaining());
    if (allowed < 0) {
      return writing.write(bytes);
    }
    var _ = writing.write(bytes.slice(bytes.position(), allowed));
    throw Failure.failed(Kind.WRITE, path);
  }

  @Override
  public int write(ByteBuffer bytes) throws IOException {
    return write(bytes, real::write);
  }

  @Override
  public int write(ByteBuffer bytes, long position) throws IOException {
    return write(bytes, part -> real.write(part, position));
  }

  @Override
  public long write(ByteBuffer[] parts, int offset, int length) throws IOException {
    failure.before(Kind.WRITE, path);
    return real.write(parts, offset, length);
  }

  @Override
  public FileChannel truncate(long size) throws IOException {
    failure.before(Kind.WRITE, path);
    var _ = real.truncate(size);
    return this;
  }

  @Override
  public void force(boolean withMetadata) throws IOException {
    // Skips the real sync: these tests simulate no power loss, and would sync thousands of times.
    failure.before(Kind.FORCE, path);
  }

  @Override
  public int read(ByteBuffer bytes, long position) throws IOException {
    failure.beforeRead(position, bytes.remaining(), path);
    return real.read(bytes, position);
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long position, long count)
      throws IOException {
    failure.before(Kind.WRITE, path);
    return real.transferFrom(source, position, count);
  }
}
