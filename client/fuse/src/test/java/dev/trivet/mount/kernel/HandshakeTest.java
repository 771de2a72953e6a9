package dev.trivet.mount.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.common.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The response to the INIT of several kernels. A file takes the place of the device. */
final class HandshakeTest {
  private static final int O_RDWR = 2;

  @ParameterizedTest(name = "Linux {0}")
  @CsvSource({
    "5.10, 32, 56, 0x0fffffff, 0, 0",
    "6.1, 37, 104, 0x7fffffff, 0x3, 0",
    "6.6, 39, 104, 0x7fffffff, 0x1f, 0x10",
    "6.12, 41, 104, 0x7fffffff, 0x1ff, 0x110",
    "with syncfs, 47, 104, 0x7fffffff, 0xfff, 0x910"
  })
  void onlyOfferedFlagsAreRequested(
      String linux,
      int minor,
      int length,
      int first,
      int second,
      int expected,
      @TempDir Path directory)
      throws IOException {
    ByteBuffer init = ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
    init.putInt(length).putInt(Opcode.INIT).position(40);
    init.putInt(7).putInt(minor).putInt(0).putInt(first);
    if (init.hasRemaining()) {
      init.putInt(second);
    }
    Path file = Files.write(directory.resolve(linux), init.array());

    try (Arena arena = Arena.ofConfined();
        Descriptor device =
            new Descriptor(
                DeviceCalls.open(
                    arena.allocate(Libc.CALL_STATE),
                    arena.allocateFrom(file.toString()),
                    O_RDWR))) {
      Handshake.negotiate(device, _ -> {});
    }

    ByteBuffer response =
        ByteBuffer.wrap(Files.readAllBytes(file))
            .position(length + 16)
            .slice()
            .order(ByteOrder.nativeOrder());
    assertThat(response.remaining()).isEqualTo(64);
    assertThat(response.getInt(12) & ~first).isZero();
    assertThat(response.getInt(32)).isEqualTo(expected);
  }
}
