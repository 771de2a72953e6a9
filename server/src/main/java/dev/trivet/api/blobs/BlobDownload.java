package dev.trivet.api.blobs;

import com.google.protobuf.ByteString;
import dev.trivet.api.edge.ReplyStream;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.api.GetBlobRequest;
import dev.trivet.proto.api.GetBlobResponse;
import dev.trivet.proto.blobs.Manifest;

/** One GetBlob call. */
record BlobDownload(Manifest manifest, ObjectRange range) {
  private static final int MESSAGE_BYTES = 256 << 10;

  /** Takes everything that must come from one view. */
  static BlobDownload of(ObjectReader reader, GetBlobRequest request) {
    Manifest manifest = reader.head(request.getBucket(), request.getKey(), request.getVersionId());
    long rest = manifest.getSizeBytes() - request.getOffset();
    long length = request.getLength() <= 0 ? rest : Math.min(request.getLength(), rest);
    return new BlobDownload(
        manifest, reader.range(request.getBucket(), manifest, request.getOffset(), length));
  }

  /** Sends the manifest, then the bytes. Blocks while the client is slower. */
  void sendTo(ReplyStream<GetBlobResponse> replies) {
    try (ExtentStorage.Hold _ = range.hold()) {
      replies.send(GetBlobResponse.newBuilder().setManifest(manifest).build());
      range.read(bytes -> sendPieces(replies, bytes));
    }
  }

  private static void sendPieces(ReplyStream<GetBlobResponse> replies, ByteString bytes) {
    for (int at = 0; at < bytes.size(); at += MESSAGE_BYTES) {
      ByteString piece = bytes.substring(at, Math.min(bytes.size(), at + MESSAGE_BYTES));
      replies.send(GetBlobResponse.newBuilder().setData(piece).build());
    }
  }
}
