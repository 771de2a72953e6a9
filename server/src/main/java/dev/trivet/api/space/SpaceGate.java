package dev.trivet.api.space;

import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.RequestIds;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Refusal;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Proposes storage commands, and rejects those for which the disks have no room: new volumes and
 * buckets, object copies and multipart uploads at the soft limit, and mutations that add names or
 * inline data at the hard limit. Those that a mount has already accepted may use half of the
 * reserve.
 *
 * <p>The request may be a retry, and its first attempt may be applied already or still on its way.
 * So a rejected command still goes through the log, as a small placeholder that has the same
 * request number and that apply always rejects. Whichever attempt is applied first decides the
 * outcome of all. A later retry can get the placeholder's stored outcome when there is room again,
 * so that outcome is translated to {@code NO_SPACE} at all times.
 */
public final class SpaceGate {
  /** Not a valid name for a volume or a bucket. Apply quotes it in its error. */
  private static final String PLACEHOLDER_NAME = "(no space)";

  /** Apply's error for an operation of no kind. Feature level 0 fixes this text. */
  private static final String EMPTY_OPERATION_ERROR = "an operation says nothing";

  private final CommandLog log;
  private final Store store;
  private final SpaceMonitor space;

  public SpaceGate(CommandLog log, Store store, SpaceMonitor space) {
    this.log = log;
    this.store = store;
    this.space = space;
  }

  /** Fails with {@code NO_SPACE} if there is no room. May block for a new volume or bucket. */
  public CompletableFuture<Committed> propose(Command command) {
    return log.propose(fits(command) ? command : placeholder(command))
        .thenApply(committed -> {
          if (isOfPlaceholder(command, committed.outcome().getRefusal())) {
            throw space.noSpace();
          }
          return committed;
        });
  }

  /** As {@link #propose}, with the current call's request id. Every failure is in the future. */
  public CompletableFuture<Committed> proposeForCall(Command.Builder command) {
    try {
      return propose(RequestIds.numbered(command).build());
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private boolean fits(Command command) {
    return switch (command.getKindCase()) {
      case CREATE_VOLUME, CREATE_BUCKET -> {
        space.refresh();
        yield !space.isAtSoftLimit() || exists(command);
      }
      case OBJECT -> !takesSpace(command.getObject()) || !space.isAtSoftLimit();
      case MUTATE_VOLUME -> fits(operations(command));
      default -> true;
    };
  }

  private boolean fits(List<Operation> operations) {
    if (operations.stream().noneMatch(SpaceGate::takesSpace) || !space.isAtHardLimit()) {
      return true;
    }
    return operations.stream().filter(SpaceGate::takesSpace).allMatch(Operation::getIsAdmitted)
        && !space.isReserveUsedUp();
  }

  /** Creating what exists takes no space, and the volume driver does it before it mounts. */
  private boolean exists(Command command) {
    Calls.awaitBarrier(log.readBarrier());
    try (ReadView view = store.view()) {
      return command.hasCreateVolume()
          ? VolumeQueries.volume(view, name(command)) != null
          : ObjectQueries.bucket(view, name(command)) != null;
    }
  }

  /** The extents that a write refers to are on the disks already. */
  private static boolean takesSpace(Operation operation) {
    return operation.hasMakeNode()
        || operation.hasLink()
        || operation.hasCopyRange()
        || operation.getSetXattr().hasValue()
        || operation.getWrite().getSlicesList().stream().anyMatch(Slice::hasInline);
  }

  /** The bytes of puts and parts were checked as they arrived. */
  private static boolean takesSpace(ObjectCommand command) {
    return switch (command.getKindCase()) {
      case CREATE_BUCKET, COPY, CREATE_UPLOAD -> true;
      case TRANSFER -> command.getTransfer().hasCreateUpload();
      case TRANSACTION ->
          command.getTransaction().getOperationsList().stream()
              .anyMatch(operation -> operation.hasPut() || operation.hasCopy());
      default -> false;
    };
  }

  private static Command placeholder(Command command) {
    Command.Builder placeholder = command.toBuilder();
    switch (command.getKindCase()) {
      case CREATE_VOLUME -> placeholder.getCreateVolumeBuilder().setName(PLACEHOLDER_NAME);
      case CREATE_BUCKET -> placeholder.getCreateBucketBuilder().setBucket(PLACEHOLDER_NAME);
      case OBJECT -> placeholder.getObjectBuilder().clearKind();
      default ->
          placeholder
              .getMutateVolumeBuilder()
              .clearOperations()
              .addOperations(Operation.getDefaultInstance());
    }
    return placeholder.build();
  }

  /** False if the client's own command has the placeholder's defect. */
  private static boolean isOfPlaceholder(Command command, Refusal rejection) {
    return switch (command.getKindCase()) {
      case CREATE_VOLUME, CREATE_BUCKET ->
          rejection.getMessage().contains("'" + PLACEHOLDER_NAME + "'")
              && !name(command).contains(PLACEHOLDER_NAME);
      case OBJECT ->
          rejection.getMessage().equals(ObjectCommands.EMPTY_COMMAND_ERROR)
              && command.getObject().getKindCase() != ObjectCommand.KindCase.KIND_NOT_SET;
      case MUTATE_VOLUME ->
          rejection.getMessage().equals(EMPTY_OPERATION_ERROR)
              && operations(command).stream()
                  .noneMatch(each -> each.getKindCase() == Operation.KindCase.KIND_NOT_SET);
      default -> false;
    };
  }

  private static List<Operation> operations(Command command) {
    return command.getMutateVolume().getOperationsList();
  }

  private static String name(Command command) {
    return command.hasCreateVolume()
        ? command.getCreateVolume().getName()
        : command.getCreateBucket().getBucket();
  }
}
