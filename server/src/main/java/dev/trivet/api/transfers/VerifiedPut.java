package dev.trivet.api.transfers;

import com.google.protobuf.ByteString;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.blobs.ContentReceiver;
import dev.trivet.api.blobs.ContentUpload;
import dev.trivet.api.blobs.ObjectStore;
import dev.trivet.api.blobs.ObjectWriter;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.proto.transfers.TransferPutRequest;
import dev.trivet.store.ReadView;

/** One Put call, which stores nothing unless the data has the stated MD5. Confined to its call. */
final class VerifiedPut extends ContentReceiver<TransferPutRequest, ObjectResult> {
  private final ObjectStore objects;
  private final ObjectWriter writer;
  private final Caller caller;
  private TransferStep step = TransferStep.getDefaultInstance();

  VerifiedPut(ObjectStore objects, ObjectWriter writer, Caller caller) {
    this.objects = objects;
    this.writer = writer;
    this.caller = caller;
  }

  @Override
  public void accept(TransferPutRequest message) {
    if (message.hasData()) {
      add(content(), message.getData());
      return;
    }
    if (content != null || !message.getHeader().hasPut()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a put is one header, followed by data");
    }
    step = TransfersService.limited(message.getHeader());
    content = objects.receiveObject(Checksum.Algorithm.NONE, true);
  }

  /** The caller's rights are checked before the first byte reaches a disk. */
  private void add(ContentUpload upload, ByteString data) {
    if (upload.staysInline(0) && !upload.staysInline(data.size())) {
      try (ReadView view = objects.view()) {
        objects.reader(view, caller).checkPut(step.getPut(), upload.sizeBytes() + data.size());
      }
    }
    upload.write(data);
  }

  @Override
  public ObjectResult finish() {
    if (!content().digests().getMd5().equals(step.getPut().getContent().getMd5())) {
      throw ErrorCode.BAD_DIGEST.exception("the content does not have the expected MD5");
    }
    return writer.put(step, content());
  }
}
