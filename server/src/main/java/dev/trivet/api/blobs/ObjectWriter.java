package dev.trivet.api.blobs;

import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.RequestIds;
import dev.trivet.api.space.SpaceGate;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.PutObject;
import dev.trivet.proto.blobs.PutPart;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Refusal;
import dev.trivet.state.objects.Uploads;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One caller's changes. Each method returns once its command is applied, and throws the {@link
 * TrivetException} with which apply rejected it. objects.proto describes commands and results.
 */
public final class ObjectWriter {
  private final ObjectStore store;
  private final SpaceGate gate;
  private final Requester requester;

  /** Throws if a command may not be proposed. */
  private final Consumer<ObjectCommand> check;

  private final @Nullable Supplier<Requester> authorizeAgain;

  ObjectWriter(
      ObjectStore store, SpaceGate gate, Requester requester, Consumer<ObjectCommand> check) {
    this(store, gate, requester, check, null);
  }

  private ObjectWriter(
      ObjectStore store,
      SpaceGate gate,
      Requester requester,
      Consumer<ObjectCommand> check,
      @Nullable Supplier<Requester> authorizeAgain) {
    this.check = check;
    this.gate = gate;
    this.store = store;
    this.requester = requester;
    this.authorizeAgain = authorizeAgain;
  }

  /**
   * A writer that repeats a command which apply has denied, because a policy or the tags that it
   * evaluated may have changed without taking the right away.
   *
   * @param authorizeAgain returns the requester for the next attempt, or throws to give up
   */
  public ObjectWriter repeatingIfDenied(Supplier<Requester> authorizeAgain) {
    return new ObjectWriter(store, gate, requester, check, authorizeAgain);
  }

  /** Applies a command that carries no received content. */
  public ObjectResult apply(ObjectCommand.Builder command) {
    check.accept(command.build());
    Requester current = requester;
    while (true) {
      try {
        return applyAs(current, command);
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.PERMISSION_DENIED || authorizeAgain == null) {
          throw e;
        }
        current = authorizeAgain.get();
      }
    }
  }

  private ObjectResult applyAs(Requester caller, ObjectCommand.Builder command) {
    command.clearGrants().addAllGrants(caller.grants());
    command.clearEvaluatedTags().addAllEvaluatedTags(caller.evaluatedTags());
    Command.Builder signed = Command.newBuilder().setObject(command);
    if (!caller.principal().getUser().isEmpty()) {
      signed.setAskedBy(caller.principal());
    }
    Outcome outcome = Calls.await(gate.propose(RequestIds.numbered(signed).build())).outcome();
    if (outcome.hasRefusal()) {
      Refusal rejection = outcome.getRefusal();
      throw ErrorCode.valueOf(rejection.getCode()).exception(rejection.getMessage());
    }
    return outcome.getObject();
  }

  /** Makes the received bytes durable and commits them as an object. */
  public ObjectResult put(PutObject put, ContentUpload content) {
    return apply(ObjectCommand.newBuilder().setPut(put.toBuilder().setContent(content.commit())));
  }

  /** The same for a transfer step that is a put. */
  public ObjectResult put(TransferStep step, ContentUpload content) {
    TransferStep.Builder filled = step.toBuilder();
    filled.getPutBuilder().setContent(content.commit());
    return apply(ObjectCommand.newBuilder().setTransfer(filled));
  }

  /** Makes the received bytes durable and commits them as a part. */
  public Part putPart(UploadName upload, int number, ContentUpload content) {
    return putPart(upload, number, content.commit());
  }

  /**
   * Makes a part from a range of another object. The bytes are read for their digests, but share
   * the source's extents unless the range is small or fragmented.
   *
   * @param checksum the upload's algorithm
   */
  public Part copyPart(
      UploadName upload, int number, ObjectRange source, Checksum.Algorithm checksum) {
    if (source.length() < Uploads.MIN_PART_BYTES || source.pieces().size() > Uploads.MAX_PIECES) {
      try (ContentUpload content = store.receivePart(checksum, false)) {
        source.read(content::write);
        return putPart(upload, number, content);
      }
    }
    long began = store.now();
    ContentDigests digests = new ContentDigests(true, false, checksum);
    source.read(digests::update);
    return putPart(
        upload,
        number,
        digests.finish().toBuilder().addAllPieces(source.pieces()).setBeganMillis(began).build());
  }

  private Part putPart(UploadName upload, int number, Content content) {
    PutPart.Builder part =
        PutPart.newBuilder().setUpload(upload).setNumber(number).setContent(content);
    return apply(ObjectCommand.newBuilder().setPutPart(part)).getPart();
  }
}
