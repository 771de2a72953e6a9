package dev.trivet.api.blobs;

import com.google.protobuf.ByteString;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.Statuses;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.proto.api.PutBlobResponse;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.PutObject;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CommitManifest;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.objects.ObjectConditions;
import dev.trivet.state.objects.ObjectValidation;
import dev.trivet.store.ReadView;
import java.util.HexFormat;

/**
 * One PutBlob call. It commits with the command that every feature level has, and computes no MD5.
 * Confined to its call.
 */
final class BlobUpload extends ContentReceiver<PutBlobRequest, PutBlobResponse> {
  private static final int DIGEST_BYTES = 32;

  private final CommandLog log;
  private final ObjectStore objects;
  private final Caller caller;
  private PutBlobHeader header = PutBlobHeader.getDefaultInstance();

  BlobUpload(CommandLog log, ObjectStore objects, Caller caller) {
    this.log = log;
    this.objects = objects;
    this.caller = caller;
  }

  @Override
  public void accept(PutBlobRequest message) {
    switch (message.getKindCase()) {
      case HEADER -> begin(message.getHeader());
      case DATA -> add(content(), message.getData());
      case KIND_NOT_SET ->
          throw ErrorCode.INVALID_ARGUMENT.exception("a message is a header or data");
    }
  }

  private void begin(PutBlobHeader first) {
    if (content != null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a blob has one header, this is the second");
    }
    int size = first.getSha256().size();
    if (size != 0 && size != DIGEST_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a SHA-256 has " + DIGEST_BYTES + " bytes, got " + size);
    }
    header = first;
    content = objects.receive(new ContentDigests(false, true, Checksum.Algorithm.NONE), true);
  }

  private void add(ContentUpload upload, ByteString data) {
    long before = upload.sizeBytes();
    if (before <= ObjectCommands.MAX_INLINE_BYTES
        && before + data.size() > ObjectCommands.MAX_INLINE_BYTES) {
      checkBeforeStoring(before + data.size());
    }
    upload.write(data);
  }

  /** Fails now if the commit would fail after all bytes were stored. */
  private void checkBeforeStoring(long sizeBytes) {
    Manifest.Builder empty =
        Manifest.newBuilder()
            .setSha256(ByteString.copyFrom(new byte[DIGEST_BYTES]))
            .setIsInline(true);
    Outcome malformed = ObjectValidation.rejectForm(commit(empty).build());
    if (malformed != null) {
      throw Statuses.ofRejection(malformed.getRefusal());
    }
    try (ReadView view = objects.view()) {
      objects.reader(view, caller).checkPut(asPut(), sizeBytes);
    }
  }

  private PutObject asPut() {
    return PutObject.newBuilder()
        .setBucket(header.getBucket())
        .setKey(header.getKey())
        .setConditions(ObjectConditions.of(header.getPrecondition()))
        .build();
  }

  @Override
  public PutBlobResponse finish() {
    ByteString sha256 = content().digests().getSha256();
    if (!header.getSha256().isEmpty() && !header.getSha256().equals(sha256)) {
      throw ErrorCode.BAD_DIGEST.exception(
          "the content has SHA-256 " + hex(sha256) + ", given was " + hex(header.getSha256()));
    }
    Content stored = content().commit();
    objects.requireNoDeny(log, caller, ObjectCommand.newBuilder().setPut(asPut()).build());
    Manifest.Builder manifest =
        Manifest.newBuilder()
            .setSizeBytes(stored.getSizeBytes())
            .setSha256(sha256)
            .setIsInline(stored.getPiecesCount() == 0);
    stored.getPiecesList().forEach(piece -> manifest.addExtents(piece.getExtent()));
    CommitManifest.Builder commit =
        commit(manifest)
            .setInlineContent(stored.getInline())
            .setUploadBeganMillis(stored.getBeganMillis());
    Committed committed =
        Calls.await(log.propose(Command.newBuilder().setCommitManifest(commit).build()));
    return PutBlobResponse.newBuilder()
        .setManifest(Calls.accepted(committed).getManifest())
        .build();
  }

  private CommitManifest.Builder commit(Manifest.Builder manifest) {
    return CommitManifest.newBuilder()
        .setBucket(header.getBucket())
        .setKey(header.getKey())
        .setPrecondition(header.getPrecondition())
        .setManifest(
            manifest
                .setContentType(header.getContentType())
                .putAllMetadata(header.getMetadataMap()));
  }

  private static String hex(ByteString bytes) {
    return HexFormat.of().formatHex(bytes.toByteArray());
  }
}
