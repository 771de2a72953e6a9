package dev.trivet.backup.repository;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Where the frame of a {@link StoredFile} is. Concurrent backups and an interrupted prune leave
 * several copies of one.
 *
 * @param pack the id of its pack; empty if it has a file of its own
 * @param namedBytes the size in the name of a compressed file; otherwise 0
 * @param length of the frame as it was listed
 */
record Copy(ByteString pack, int offset, int namedBytes, int length) {
  static Copy inFile(int namedBytes, long listedBytes) {
    return new Copy(ByteString.EMPTY, 0, namedBytes, Math.clamp(listedBytes, 0, Integer.MAX_VALUE));
  }

  boolean isPacked() {
    return !pack.isEmpty();
  }

  int end() {
    return offset + length;
  }

  /** The file in the storage that holds this copy of the named content. */
  String fileName(String name) {
    if (isPacked()) {
      return PackFile.name(pack);
    }
    return namedBytes == 0 ? name : name + "-" + namedBytes;
  }

  /** Whether the listed size is right, given that of an uncompressed frame. */
  boolean isComplete(long plainBytes) {
    return isPacked() || length == (namedBytes == 0 ? plainBytes : namedBytes);
  }

  ByteString toBytes() {
    ByteBuffer out =
        ByteBuffer.allocate(1 + pack.size() + 2 * Integer.BYTES).put((byte) pack.size());
    pack.copyTo(out);
    return ByteString.copyFrom(out.putInt(isPacked() ? offset : namedBytes).putInt(length).array());
  }

  /** Parses concatenated results of {@link #toBytes}. */
  static List<Copy> parseAll(ByteString bytes) {
    List<Copy> copies = new ArrayList<>(1);
    for (ByteBuffer in = bytes.asReadOnlyByteBuffer(); in.hasRemaining(); ) {
      ByteString pack = ByteString.copyFrom(in, in.get());
      copies.add(
          pack.isEmpty()
              ? inFile(in.getInt(), in.getInt())
              : new Copy(pack, in.getInt(), 0, in.getInt()));
    }
    return copies;
  }
}
