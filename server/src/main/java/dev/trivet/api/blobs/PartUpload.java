package dev.trivet.api.blobs;

import dev.trivet.api.auth.Caller;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.PartName;
import dev.trivet.proto.api.UploadPartRequest;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.store.ReadView;

/** One UploadPart call. Confined to its call. */
final class PartUpload extends ContentReceiver<UploadPartRequest, Part> {
  private final ObjectStore objects;
  private final ObjectWriter writer;
  private final Caller caller;
  private PartName name = PartName.getDefaultInstance();

  PartUpload(ObjectStore objects, ObjectWriter writer, Caller caller) {
    this.objects = objects;
    this.writer = writer;
    this.caller = caller;
  }

  @Override
  public void accept(UploadPartRequest message) {
    if (message.hasData()) {
      content().write(message.getData());
      return;
    }
    if (content != null || !message.hasHeader()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a part is one header, followed by data");
    }
    name = message.getHeader();
    Upload upload;
    try (ReadView view = objects.view()) {
      upload = objects.reader(view, caller).checkPart(name.getUpload(), name.getNumber(), 0);
    }
    content = objects.receivePart(upload.getChecksum().getAlgorithm(), false);
  }

  @Override
  public Part finish() {
    return writer.putPart(name.getUpload(), name.getNumber(), content());
  }
}
