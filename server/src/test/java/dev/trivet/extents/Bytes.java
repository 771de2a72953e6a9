package dev.trivet.extents;

import com.google.protobuf.ByteString;
import dev.trivet.extents.io.Crc64Nvme;
import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;

/** Bytes and ids for tests. */
public final class Bytes {
  private Bytes() {}

  static ExtentId id(Random random) {
    return new ExtentId(random.nextLong(), random.nextLong());
  }

  static byte[] random(Random random, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  static long crc64(byte[] bytes) {
    Crc64Nvme crc = new Crc64Nvme();
    crc.update(bytes, 0, bytes.length);
    return crc.value();
  }

  /** A complete extent on one node, as an upload would leave it. */
  public static void store(LocalExtents local, ExtentId id, byte[] payload) {
    store(local, id, payload, 1);
  }

  static void store(LocalExtents local, ExtentId id, byte[] payload, long beganMillis) {
    try (ExtentWriter writer = local.receive(id, beganMillis)) {
      for (int at = 0; at < payload.length; at += Frames.MAX_BYTES) {
        int length = Math.min(Frames.MAX_BYTES, payload.length - at);
        writer.append(ByteString.copyFrom(payload, at, length));
      }
      writer.complete(payload.length, crc64(payload));
    }
  }

  static byte[] read(LocalExtents local, ExtentId id, long offset, long length) {
    return local.read(
        id,
        reader -> {
          Collected collected = new Collected();
          reader.read(offset, length, collected);
          return collected.bytes();
        });
  }

  /** Flips a bit in a file's byte. */
  static void flip(Path file, int position) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[position] ^= 1;
    Files.write(file, bytes);
  }

  /** Flips a bit in one of an extent's blocks. */
  static void flipBlock(Path file, int number) throws IOException {
    int version = ExtentFormat.version(ByteBuffer.wrap(Files.readAllBytes(file)));
    flip(file, ExtentFormat.payloadOffset(version) + number * ExtentFormat.BLOCK_BYTES + 1000);
  }

  /** What a sink was given. */
  static final class Collected implements ExtentStorage.Sink {
    private ByteString all = ByteString.EMPTY;

    @Override
    public void accept(ByteString bytes) {
      all = all.concat(bytes);
    }

    byte[] bytes() {
      return all.toByteArray();
    }
  }
}
