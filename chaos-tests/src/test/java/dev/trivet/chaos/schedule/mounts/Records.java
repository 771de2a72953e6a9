package dev.trivet.chaos.schedule.mounts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.files.queue.Payload;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;

/** The content of a file that grows by records. Each byte of record n, counted from 1, is n. */
record Records(int recordBytes) {
  /** Mostly small ones. Two of the large ones need an upload. */
  static Records chosenBy(Random random) {
    return new Records(random.nextInt(4) == 0 ? Payload.INLINE_BYTES / 2 + 1 : 8);
  }

  void write(Mount mount, long inode, int number) {
    byte[] bytes = new byte[recordBytes];
    Arrays.fill(bytes, (byte) number);
    mount.write(inode, (long) (number - 1) * recordBytes, ByteBuffer.wrap(bytes));
  }

  /** Checks that the content consists of the first records, and returns their number. */
  int countIn(ByteBuffer content) {
    assertThat(content.remaining() % recordBytes).as("the bytes of a partial record").isZero();
    int count = content.remaining() / recordBytes;
    byte[] expected = new byte[recordBytes];
    for (int number = 1; number <= count; number++) {
      Arrays.fill(expected, (byte) number);
      ByteBuffer found = content.slice((number - 1) * recordBytes, recordBytes);
      assertThat(found.mismatch(ByteBuffer.wrap(expected)))
          .as("the first wrong byte of record %d of %d", number, count)
          .isEqualTo(-1);
    }
    return count;
  }
}
