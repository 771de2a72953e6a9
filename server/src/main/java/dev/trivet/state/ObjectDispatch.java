package dev.trivet.state;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.CompleteUpload;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.DeletedObject;
import dev.trivet.proto.blobs.Deletion;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectCondition;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.ObjectOperation;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.ObjectTransaction;
import dev.trivet.proto.blobs.PutObject;
import dev.trivet.proto.blobs.TransactionResult;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.proto.blobs.UpdateObject;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.etcd.TxnResponse;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.auth.AccessKeyTable;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.auth.BucketAccess;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.keys.KeyCommands;
import dev.trivet.state.keys.KeyRequests;
import dev.trivet.state.objects.BucketCommands;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.objects.ObjectConditions;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.ObjectWrites;
import dev.trivet.state.objects.TagDigests;
import dev.trivet.state.objects.TransferSteps;
import dev.trivet.state.objects.Uploads;

/** Authorizes an {@link ObjectCommand} and applies it atomically. */
final class ObjectDispatch {
  private static final int MAX_TRANSACTION_OBJECTS = 128;

  private final EntryContext context;
  private final BucketAccess access;

  private ObjectDispatch(EntryContext context, BucketAccess access) {
    this.context = context;
    this.access = access;
  }

  static Outcome apply(EntryContext context, AccessRules rules, Command command) {
    ObjectCommand object = command.getObject();
    BucketAccess access =
        new BucketAccess(rules, context.rows(), command.getAskedBy(), object.getGrantsList());
    return ObjectCommands.atomically(
        context,
        () ->
            Outcome.newBuilder()
                .setObject(new ObjectDispatch(context, access).run(object))
                .build());
  }

  private ObjectResult run(ObjectCommand command) {
    command
        .getEvaluatedTagsList()
        .forEach(tags -> TagDigests.requireUnchanged(context.rows(), tags));
    return switch (command.getKindCase()) {
      case CREATE_BUCKET -> {
        access.requireUser("create a bucket");
        if (ObjectQueries.bucket(context.rows(), command.getCreateBucket().getBucket()) == null) {
          access.requireNewBucket();
        }
        BucketCommands.create(
            context, command.getCreateBucket(), access.owner(), /* isUnfinished= */ false);
        yield ObjectResult.getDefaultInstance();
      }
      case DELETE_BUCKET -> {
        requireWrite(command.getDeleteBucket().getBucket());
        BucketCommands.delete(context, command.getDeleteBucket().getBucket());
        AccessKeyTable.deleteAllFor(context, command.getDeleteBucket().getBucket());
        yield ObjectResult.getDefaultInstance();
      }
      case UPDATE_BUCKET -> {
        access.requireAdminister(bucket(command.getUpdateBucket().getBucket()));
        if (command.getUpdateBucket().hasQuotaBytes()) {
          access.requireRoot("change a bucket's quota");
        }
        BucketCommands.update(context, command.getUpdateBucket());
        yield ObjectResult.getDefaultInstance();
      }
      case CONFIGURE_BUCKET -> {
        access.requireAdminister(bucket(command.getConfigureBucket().getBucket()));
        BucketCommands.configure(context, command.getConfigureBucket());
        yield ObjectResult.getDefaultInstance();
      }
      case PUT -> put(command.getPut());
      case COPY -> copy(command.getCopy());
      case DELETE -> delete(command.getDelete());
      case UPDATE -> update(command.getUpdate());
      case CREATE_UPLOAD -> {
        requireWrite(command.getCreateUpload().getBucket());
        yield Uploads.create(context, command.getCreateUpload(), access.owner());
      }
      case PUT_PART -> {
        requireWrite(command.getPutPart().getUpload().getBucket());
        yield Uploads.putPart(context, command.getPutPart());
      }
      case COMPLETE_UPLOAD -> complete(command.getCompleteUpload());
      case ABORT_UPLOAD -> {
        requireWrite(command.getAbortUpload().getBucket());
        yield Uploads.abort(context, command.getAbortUpload());
      }
      case TRANSFER -> transfer(command.getTransfer());
      case TRANSACTION ->
          ObjectResult.newBuilder().setTransaction(transact(command.getTransaction())).build();
      case KIND_NOT_SET ->
          throw ErrorCode.INVALID_ARGUMENT.exception(ObjectCommands.EMPTY_COMMAND_ERROR);
    };
  }

  private ObjectResult put(PutObject command) {
    requireWrite(command.getBucket());
    return ObjectWrites.put(context, command);
  }

  private ObjectResult copy(CopyObject command) {
    requireWrite(command.getBucket());
    access.requireRead(bucket(command.getSource().getBucket()));
    return ObjectWrites.copy(context, command);
  }

  private ObjectResult delete(DeleteObjects command) {
    BucketRecord bucket = bucket(command.getBucket());
    access.requireWrite(bucket);
    return ObjectWrites.delete(context, command, access.mayBypassGovernance(bucket));
  }

  private ObjectResult update(UpdateObject command) {
    BucketRecord bucket = bucket(command.getObject().getBucket());
    access.requireWrite(bucket);
    if (command.hasLegalHold()
        && !command.getLegalHold()
        && FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_7) {
      access.requireLiftHold(bucket);
    }
    return ObjectWrites.update(context, command, access.mayBypassGovernance(bucket));
  }

  private ObjectResult complete(CompleteUpload command) {
    requireWrite(command.getUpload().getBucket());
    return Uploads.complete(context, command);
  }

  private ObjectResult transfer(TransferStep step) {
    BucketRecord bucket = bucket(TransferSteps.target(step).getBucket());
    access.requireWrite(bucket);
    if (step.hasSource()) {
      access.requireAdminister(bucket);
    }
    return TransferSteps.apply(context, step, access.owner());
  }

  /** Permissions for the keys were checked before. */
  private TransactionResult transact(ObjectTransaction command) {
    var _ = Counter.readableRevision(context.rows());
    if (Math.max(command.getConditionsCount(), command.getOperationsCount())
        > MAX_TRANSACTION_OBJECTS) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a transaction has at most 128 conditions on objects and 128 operations on objects");
    }
    TxnRequest keys = command.getKeys();
    KeyRequests.check(keys);
    boolean holds = true;
    for (ObjectCondition condition : command.getConditionsList()) {
      access.requireRead(bucket(condition.getBucket()));
      Manifest object =
          ObjectQueries.head(context.rows(), condition.getBucket(), condition.getKey());
      holds &= ObjectConditions.hold(condition.getConditions(), object);
    }
    TxnResponse response =
        KeyCommands.txnOrThrow(
            context,
            holds ? keys : TxnRequest.newBuilder().addAllSuccess(keys.getFailureList()).build());
    boolean isSuccess = holds && response.getSucceeded();
    TransactionResult.Builder result =
        TransactionResult.newBuilder()
            .setSucceeded(isSuccess)
            .setKeys(response.toBuilder().setSucceeded(isSuccess));
    if (isSuccess) {
      command.getOperationsList().forEach(operation -> result.addResults(run(operation)));
    }
    return result.build();
  }

  private ObjectResult run(ObjectOperation operation) {
    return switch (operation.getKindCase()) {
      case PUT -> put(operation.getPut());
      case COPY -> copy(operation.getCopy());
      case COMPLETE_UPLOAD -> complete(operation.getCompleteUpload());
      case DELETE -> deleteOrThrow(operation.getDelete());
      case KIND_NOT_SET -> throw ErrorCode.INVALID_ARGUMENT.exception("an operation is empty");
    };
  }

  private ObjectResult deleteOrThrow(ObjectName name) {
    ObjectResult result =
        delete(
            DeleteObjects.newBuilder()
                .setBucket(name.getBucket())
                .addObjects(
                    Deletion.newBuilder().setKey(name.getKey()).setVersionId(name.getVersionId()))
                .build());
    DeletedObject deleted = result.getDeleted(0);
    if (!deleted.getErrorCode().isEmpty()) {
      throw ErrorCode.valueOf(deleted.getErrorCode()).exception(deleted.getErrorMessage());
    }
    return result;
  }

  private void requireWrite(String bucket) {
    access.requireWrite(bucket(bucket));
  }

  private BucketRecord bucket(String name) {
    return ObjectQueries.requireBucket(context.rows(), name);
  }
}
