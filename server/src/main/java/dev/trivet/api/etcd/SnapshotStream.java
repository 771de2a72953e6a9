package dev.trivet.api.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.api.edge.ReplyStream;
import dev.trivet.common.Digests;
import dev.trivet.proto.etcd.ResponseHeader;
import dev.trivet.proto.etcd.SnapshotResponse;
import dev.trivet.proto.snapshot.SnapshotHead;
import dev.trivet.proto.snapshot.SnapshotPart;
import dev.trivet.state.snapshots.KeySnapshot;
import dev.trivet.store.Rows;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.zip.CRC32C;

/**
 * Streams a snapshot file in chunks. The format is in {@code trivet/snapshot.proto}. As in etcd,
 * the last message holds only the digest.
 */
final class SnapshotStream {
  private static final ByteString MAGIC =
      ByteString.copyFrom("TRVSNAP1", StandardCharsets.US_ASCII);

  /**
   * etcd's clients accept a file as complete only if its size is a multiple of this plus the
   * digest.
   */
  private static final int BLOCK_BYTES = 512;

  private static final int LENGTH_BYTES = 4;

  private final ReplyStream<SnapshotResponse> replies;
  private final SnapshotResponse form;
  private final long expectedBytes;
  private final MessageDigest digest = Digests.sha256();
  private long sent;

  /**
   * @param expectedBytes the approximate total size, for the client's progress display
   */
  SnapshotStream(
      ReplyStream<SnapshotResponse> replies,
      ResponseHeader header,
      String version,
      long expectedBytes) {
    this.replies = replies;
    this.form = SnapshotResponse.newBuilder().setHeader(header).setVersion(version).build();
    this.expectedBytes = expectedBytes;
  }

  void send(Rows rows, SnapshotHead head) {
    piece(MAGIC);
    KeySnapshot.read(rows, head, part -> piece(frame(part)));
    int end = LENGTH_BYTES;
    int padding = Math.floorMod(-(sent + end), BLOCK_BYTES);
    piece(UnsafeByteOperations.unsafeWrap(new byte[end + padding]));
    replies.send(
        form.toBuilder()
            .setRemainingBytes(0)
            .setBlob(UnsafeByteOperations.unsafeWrap(digest.digest()))
            .build());
  }

  private void piece(ByteString bytes) {
    digest.update(bytes.asReadOnlyByteBuffer());
    sent += bytes.size();
    replies.send(
        form.toBuilder()
            .setRemainingBytes(Math.max(1, expectedBytes - sent))
            .setBlob(bytes)
            .build());
  }

  private static ByteString frame(SnapshotPart part) {
    int size = part.getSerializedSize();
    ByteBuffer frame = ByteBuffer.allocate(LENGTH_BYTES + size + 4).putInt(size);
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(frame.slice(LENGTH_BYTES, size));
      part.writeTo(out);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("a buffer of the message's own size is too small", e);
    }
    CRC32C crc = new CRC32C();
    crc.update(frame.slice(LENGTH_BYTES, size));
    frame.position(LENGTH_BYTES + size).putInt((int) crc.getValue());
    return UnsafeByteOperations.unsafeWrap(frame.flip());
  }
}
