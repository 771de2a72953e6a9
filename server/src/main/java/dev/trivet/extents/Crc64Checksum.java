package dev.trivet.extents;

import dev.trivet.extents.io.Crc64Nvme;
import java.util.zip.Checksum;

/** CRC-64/NVME behind the JDK's interface, for S3's checksums. Used by one thread. */
public final class Crc64Checksum implements Checksum {
  private Crc64Nvme crc = new Crc64Nvme();

  @Override
  public void update(int b) {
    update(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void update(byte[] bytes, int offset, int length) {
    crc.update(bytes, offset, length);
  }

  @Override
  public long getValue() {
    return crc.value();
  }

  @Override
  public void reset() {
    crc = new Crc64Nvme();
  }
}
