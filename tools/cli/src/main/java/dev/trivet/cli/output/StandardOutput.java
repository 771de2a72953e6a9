package dev.trivet.cli.output;

import com.google.common.base.Throwables;
import dev.trivet.localio.FileErrors;
import dev.trivet.posix.Modes;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Standard output as a stream that reports write errors, which {@code System.out} hides. It tells a
 * pipe whose reader has stopped, as {@code head} does, from output that was lost.
 */
public final class StandardOutput extends OutputStream {
  /** That of a program which SIGPIPE has ended. It is not 0, because the command was cut short. */
  static final int CLOSED_PIPE_EXIT_CODE = 141;

  private final OutputStream out = new FileOutputStream(FileDescriptor.out);

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    try {
      out.write(bytes, offset, length);
    } catch (IOException e) {
      throw isPipe() ? new ClosedPipe() : FileErrors.naming("standard output", e);
    }
  }

  /** A network file system may report a failed write only here. */
  @Override
  public void close() throws IOException {
    out.close();
  }

  /** Java reports EPIPE only as a text, which depends on the locale, so the file's type decides. */
  static boolean isPipe() {
    try {
      int mode = (Integer) Files.getAttribute(Path.of("/dev/stdout"), "unix:mode");
      return (mode & Modes.TYPE_BITS) == Modes.FIFO || (mode & Modes.TYPE_BITS) == Modes.SOCKET;
    } catch (IOException _) {
      return false;
    }
  }

  static boolean isCausedByClosedPipe(Throwable failure) {
    return Throwables.getCausalChain(failure).stream().anyMatch(ClosedPipe.class::isInstance);
  }

  /** The reader of standard output has read all that it wants. */
  static final class ClosedPipe extends IOException {
    private static final long serialVersionUID = 1;

    ClosedPipe() {
      super("the pipe is closed");
    }
  }
}
