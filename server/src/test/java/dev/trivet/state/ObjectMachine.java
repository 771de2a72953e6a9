package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.blobs.CompleteUpload;
import dev.trivet.proto.blobs.CompletedPart;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.Deletion;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.MaintainObjects;
import dev.trivet.proto.blobs.NewBucket;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.blobs.PutObject;
import dev.trivet.proto.blobs.PutPart;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.Program.Step;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.Parts;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import dev.trivet.store.Table;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** A state machine at feature level 2 with a clock that tests move, and builders for commands. */
final class ObjectMachine implements AutoCloseable {
  static final String BUCKET = "bucket";
  static final long DAY = 86_400_000L;

  final List<Step> steps = new ArrayList<>();
  final List<Change> changes = new ArrayList<>();
  long millis = 1_000 * DAY + 1;

  private final Store store;
  private final StateMachine machine;
  private long extents;

  ObjectMachine(Path directory) {
    store = Store.open(directory, StoreOptions.DEFAULT);
    machine = new StateMachine(store, _ -> true);
    accept(FeatureLevel.raiseTo(FeatureLevel.EXTENDED_STORAGE).toBuilder());
  }

  Outcome apply(Command.Builder command) {
    steps.add(new Step(millis, command.build()));
    Applied applied =
        machine.apply(new LogPosition(1, steps.size()), millis, List.of(command.build()));
    changes.addAll(applied.changes());
    return applied.outcomes().getFirst();
  }

  Outcome apply(ObjectCommand.Builder command) {
    return apply(Command.newBuilder().setObject(command));
  }

  void accept(Command.Builder command) {
    assertThat(apply(command).getRefusal().getMessage()).isEmpty();
  }

  ObjectResult accept(ObjectCommand.Builder command) {
    Outcome outcome = apply(command);
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    return outcome.getObject();
  }

  /** The error code of the command or of its first deletion; empty on success. */
  static String error(Outcome outcome) {
    return outcome.getObject().getDeletedCount() > 0
        ? outcome.getObject().getDeleted(0).getErrorCode()
        : outcome.getRefusal().getCode();
  }

  <T> T read(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }

  BucketRecord bucket() {
    return read(rows -> ObjectQueries.requireBucket(rows, BUCKET));
  }

  int count(Table table) {
    return RowCounts.count(store, table);
  }

  /** Frees unused parts as the leader does; returns the number of commands that it took. */
  int sweep() {
    int commands = 0;
    for (; read(Parts::hasSweepBacklog); commands++) {
      accept(Command.newBuilder().setMaintainObjects(MaintainObjects.getDefaultInstance()));
    }
    return commands;
  }

  /** Content in new extents of these sizes. */
  Content content(long... sizes) {
    Content.Builder content =
        Content.newBuilder()
            .setMd5(new ExtentId(7, ++extents).toByteString())
            .setBeganMillis(millis);
    for (long size : sizes) {
      Extent.Builder extent =
          Extent.newBuilder().setId(new ExtentId(1, ++extents).toByteString()).setSizeBytes(size);
      content.addPieces(Piece.newBuilder().setExtent(extent).setLength(size));
      content.setSizeBytes(content.getSizeBytes() + size);
    }
    return content.build();
  }

  Content inline(String text) {
    ByteString bytes = ByteString.copyFromUtf8(text);
    return content().toBuilder().setInline(bytes).setSizeBytes(bytes.size()).build();
  }

  UploadName createUpload(String key) {
    ObjectCommand.Builder command = ObjectCommand.newBuilder();
    command.getCreateUploadBuilder().setBucket(BUCKET).setKey(key);
    String id = accept(command).getUpload().getUploadId();
    return UploadName.newBuilder().setBucket(BUCKET).setKey(key).setUploadId(id).build();
  }

  static ObjectCommand.Builder createBucket(boolean withLock) {
    return ObjectCommand.newBuilder()
        .setCreateBucket(NewBucket.newBuilder().setBucket(BUCKET).setObjectLock(withLock));
  }

  static ObjectCommand.Builder update(UpdateBucket.Builder update) {
    return ObjectCommand.newBuilder().setUpdateBucket(update.setBucket(BUCKET));
  }

  static ObjectCommand.Builder put(String key, Content content) {
    return ObjectCommand.newBuilder()
        .setPut(PutObject.newBuilder().setBucket(BUCKET).setKey(key).setContent(content));
  }

  static ObjectCommand.Builder delete(String key, String versionId) {
    Deletion.Builder deletion = Deletion.newBuilder().setKey(key).setVersionId(versionId);
    return ObjectCommand.newBuilder()
        .setDelete(DeleteObjects.newBuilder().setBucket(BUCKET).addObjects(deletion));
  }

  static ObjectCommand.Builder putPart(UploadName upload, int number, Content content) {
    return ObjectCommand.newBuilder()
        .setPutPart(PutPart.newBuilder().setUpload(upload).setNumber(number).setContent(content));
  }

  static ObjectCommand.Builder complete(UploadName upload, List<Part> parts) {
    CompleteUpload.Builder complete = CompleteUpload.newBuilder().setUpload(upload);
    for (Part part : parts) {
      complete.addParts(
          CompletedPart.newBuilder().setNumber(part.getNumber()).setEtag(part.getEtag()));
    }
    return ObjectCommand.newBuilder().setCompleteUpload(complete);
  }

  static ObjectName name(String key, String versionId) {
    return ObjectName.newBuilder().setBucket(BUCKET).setKey(key).setVersionId(versionId).build();
  }

  @Override
  public void close() {
    store.close();
  }
}
