package dev.trivet.api.backup;

import dev.trivet.api.edge.RequestStream;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.backup.AddExtent;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.RestoredBytes;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.replicate.CommandLog;
import org.jspecify.annotations.Nullable;

/** One extent of a backup on its way to the nodes. Owned by the call. */
final class RestoredExtent implements RequestStream.Receiver<RestoredBytes, RestoreJob> {
  private final CommandLog log;
  private final ExtentStorage extents;
  private final SpaceMonitor space;
  private long job;
  private ExtentSize source = ExtentSize.getDefaultInstance();
  private long receivedBytes;

  /** Null until the first message. */
  private ExtentStorage.@Nullable Upload upload;

  RestoredExtent(CommandLog log, ExtentStorage extents, SpaceMonitor space) {
    this.log = log;
    this.extents = extents;
    this.space = space;
  }

  @Override
  public void accept(RestoredBytes message) {
    try {
      if (upload == null) {
        var _ = BackupsService.extentId(message.getSource().getId());
        job = message.getJob();
        source = message.getSource();
        upload = extents.beginSized(source.getSizeBytes());
      }
      receivedBytes += message.getData().size();
      upload.write(message.getData());
    } catch (TrivetException e) {
      throw space.explain(e);
    }
  }

  @Override
  public RestoreJob finish() {
    if (upload == null || receivedBytes != source.getSizeBytes()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the extent has " + source.getSizeBytes() + " bytes, got " + receivedBytes);
    }
    Extent stored;
    try {
      stored = upload.finish();
    } catch (TrivetException e) {
      throw space.explain(e);
    }
    AddExtent.Builder added =
        AddExtent.newBuilder()
            .setSourceId(source.getId())
            .setExtent(source.toBuilder().setId(stored.getId()))
            .setUploadBeganMillis(upload.beganMillis());
    return BackupsService.propose(
        log, RestoreStep.newBuilder().setJob(job).setAddExtent(added).build());
  }

  @Override
  public void close() {
    if (upload != null) {
      upload.close();
    }
  }
}
