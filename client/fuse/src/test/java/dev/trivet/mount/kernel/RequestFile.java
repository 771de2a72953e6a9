package dev.trivet.mount.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.common.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;

/** A request that comes from a file instead of the kernel; its answer is written behind it. */
public final class RequestFile implements AutoCloseable {
  private static final int HEADER_BYTES = 40;
  private static final int LARGEST_BYTES = 4096;
  private static final int O_RDWR = 2;

  private final Path file;
  private final MemorySegment state;
  private final int descriptor;
  private final Request request;

  /**
   * @param body what follows the header, in native byte order
   */
  public RequestFile(Path file, int opcode, long node, ByteBuffer body) throws IOException {
    this(file, opcode, node, body, 0);
  }

  RequestFile(Path file, int opcode, long node, ByteBuffer body, long unique) throws IOException {
    this.file = file;
    int length = HEADER_BYTES + body.remaining();
    ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
    bytes.putInt(0, length).putInt(4, opcode).putLong(8, unique).putLong(16, node);
    bytes.position(HEADER_BYTES).put(body);
    Files.write(file, bytes.array());
    Arena arena = Arena.ofAuto();
    state = arena.allocate(Libc.CALL_STATE);
    descriptor = DeviceCalls.open(state, arena.allocateFrom(file.toString()), O_RDWR);
    request = new Request(arena, LARGEST_BYTES);
    assertThat(request.receive(descriptor)).isEqualTo(length);
  }

  public Request request() {
    return request;
  }

  /** The error that was answered; 0 for none. */
  public int errno() throws IOException {
    ByteBuffer all = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.nativeOrder());
    return -all.getInt(all.getInt(0) + Integer.BYTES);
  }

  @Override
  public void close() {
    assertThat(DeviceCalls.close(state, descriptor)).isZero();
  }
}
