package dev.trivet.api.blobs;

import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.CompleteUpload;
import dev.trivet.proto.blobs.Conditions;
import dev.trivet.proto.blobs.ConfigureBucket;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.Deletion;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectCondition;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.ObjectOperation;
import dev.trivet.proto.blobs.ObjectTransaction;
import dev.trivet.proto.blobs.PutObject;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.UpdateObject;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.state.objects.ObjectConditions;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.Uploads;
import dev.trivet.state.objects.Versions;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The S3 actions that the requests of Trivet's own API stand for, so that a Deny binds them too.
 */
final class PolicyActions {
  private static final int MAX_LISTED = 1_000;

  private final Rows rows;
  private final List<AccessRequest> actions = new ArrayList<>();

  private PolicyActions(Rows rows) {
    this.rows = rows;
  }

  static AccessRequest read(ObjectName name) {
    return on(name, S3Action.GET_OBJECT, S3Action.GET_OBJECT_VERSION);
  }

  static AccessRequest list(S3Action action, ListRequest request) {
    int limit = request.getLimit() <= 0 ? MAX_LISTED : Math.min(request.getLimit(), MAX_LISTED);
    return AccessRequest.of(action, request.getBucket(), "")
        .with("s3:prefix", request.getPrefix())
        .with("s3:delimiter", request.getDelimiter())
        .with("s3:max-keys", Integer.toString(limit));
  }

  static ObjectName name(String bucket, String key, String versionId) {
    return ObjectName.newBuilder().setBucket(bucket).setKey(key).setVersionId(versionId).build();
  }

  static List<AccessRequest> of(Rows rows, ObjectCommand command) {
    PolicyActions found = new PolicyActions(rows);
    found.add(command);
    return found.actions;
  }

  private void add(ObjectCommand command) {
    switch (command.getKindCase()) {
      case DELETE_BUCKET -> add(S3Action.DELETE_BUCKET, command.getDeleteBucket().getBucket());
      case UPDATE_BUCKET -> update(command.getUpdateBucket());
      case CONFIGURE_BUCKET -> configure(command.getConfigureBucket());
      case PUT -> put(command.getPut());
      case COPY -> copy(command.getCopy());
      case DELETE -> delete(command.getDelete());
      case UPDATE -> update(command.getUpdate());
      case CREATE_UPLOAD -> {
        CreateUpload upload = command.getCreateUpload();
        put(putTo(upload.getBucket(), upload.getKey()), upload.getAttributes());
      }
      case COMPLETE_UPLOAD -> complete(command.getCompleteUpload());
      case ABORT_UPLOAD -> {
        UploadName upload = command.getAbortUpload();
        actions.add(
            AccessRequest.of(S3Action.ABORT_MULTIPART_UPLOAD, upload.getBucket(), upload.getKey()));
      }
      case TRANSACTION -> transact(command.getTransaction());
      case TRANSFER -> transfer(command.getTransfer());
      // A new bucket has no policy, and a part counts when its upload is completed.
      case CREATE_BUCKET, PUT_PART, KIND_NOT_SET -> {}
    }
  }

  private void add(S3Action action, String bucket) {
    actions.add(AccessRequest.of(action, bucket, ""));
  }

  private void update(UpdateBucket update) {
    if (update.hasVersioning()) {
      add(S3Action.PUT_BUCKET_VERSIONING, update.getBucket());
    }
    if (update.hasObjectLock()) {
      add(S3Action.PUT_BUCKET_OBJECT_LOCK_CONFIGURATION, update.getBucket());
    }
  }

  private void configure(ConfigureBucket command) {
    S3Action action =
        switch (command.getKind()) {
          case LIFECYCLE -> S3Action.PUT_LIFECYCLE_CONFIGURATION;
          case CORS -> S3Action.PUT_BUCKET_CORS;
          case TAGS -> S3Action.PUT_BUCKET_TAGGING;
          case NOTIFICATION -> S3Action.PUT_BUCKET_NOTIFICATION;
          case POLICY, PUBLIC_ACCESS_BLOCK, KIND_UNSPECIFIED, UNRECOGNIZED ->
              S3Action.PUT_BUCKET_POLICY;
        };
    add(action, command.getBucket());
  }

  private void put(PutObject put) {
    put(putTo(put.getBucket(), put.getKey()), put.getAttributes());
    check(name(put.getBucket(), put.getKey(), ""), put.getConditions());
  }

  private void put(AccessRequest put, ObjectAttributes attributes) {
    AccessRequest tagged = put.withTags(AccessRequest.REQUEST_TAG, attributes.getTagsMap());
    actions.add(tagged);
    if (attributes.getTagsCount() > 0) {
      actions.add(tagged.withAction(S3Action.PUT_OBJECT_TAGGING));
    }
    if (attributes.hasRetention()) {
      actions.add(tagged.withAction(S3Action.PUT_OBJECT_RETENTION));
    }
    if (attributes.hasLegalHold()) {
      actions.add(tagged.withAction(S3Action.PUT_OBJECT_LEGAL_HOLD));
    }
  }

  private void copy(CopyObject copy) {
    ObjectName source = copy.getSource();
    actions.add(read(source));
    ObjectAttributes.Builder attributes = copy.getAttributes().toBuilder();
    if (!copy.getReplaceTags() && Versions.isWellFormed(source.getVersionId())) {
      Manifest original =
          Versions.find(rows, source.getBucket(), source.getKey(), source.getVersionId());
      attributes.clearTags().putAllTags(original == null ? Map.of() : original.getTagsMap());
    }
    put(
        putTo(copy.getBucket(), copy.getKey())
            .with("s3:x-amz-copy-source", source.getBucket() + "/" + source.getKey())
            .with("s3:x-amz-metadata-directive", copy.getReplaceMetadata() ? "REPLACE" : "COPY"),
        attributes.build());
    check(name(copy.getBucket(), copy.getKey(), ""), copy.getConditions());
  }

  private void complete(CompleteUpload command) {
    UploadName name = command.getUpload();
    put(putTo(name.getBucket(), name.getKey()), attributesOf(name));
    check(name(name.getBucket(), name.getKey(), ""), command.getConditions());
  }

  private ObjectAttributes attributesOf(UploadName name) {
    try {
      return Uploads.require(rows, name).getAttributes();
    } catch (TrivetException _) {
      // Completing may be repeated after the upload has become the object. Apply reports other
      // errors.
      Manifest object = ObjectQueries.head(rows, name.getBucket(), name.getKey());
      return ObjectAttributes.newBuilder()
          .putAllTags(object == null ? Map.of() : object.getTagsMap())
          .build();
    }
  }

  private void delete(DeleteObjects command) {
    for (Deletion deletion : command.getObjectsList()) {
      ObjectName name = name(command.getBucket(), deletion.getKey(), deletion.getVersionId());
      delete(name);
      check(name, deletion.getConditions());
      if (command.getBypassGovernance() && !deletion.getVersionId().isEmpty()) {
        actions.add(on(name, S3Action.BYPASS_GOVERNANCE_RETENTION));
      }
    }
  }

  private void delete(ObjectName name) {
    actions.add(on(name, S3Action.DELETE_OBJECT, S3Action.DELETE_OBJECT_VERSION));
  }

  private void update(UpdateObject update) {
    ObjectName name = update.getObject();
    if (update.hasTags()) {
      actions.add(
          on(name, S3Action.PUT_OBJECT_TAGGING, S3Action.PUT_OBJECT_VERSION_TAGGING)
              .withTags(AccessRequest.REQUEST_TAG, update.getTags().getTagsMap()));
    }
    if (update.hasRetention()) {
      actions.add(on(name, S3Action.PUT_OBJECT_RETENTION));
    }
    if (update.hasLegalHold()) {
      actions.add(on(name, S3Action.PUT_OBJECT_LEGAL_HOLD));
    }
    if (update.hasRetention() && update.getBypassGovernance()) {
      actions.add(on(name, S3Action.BYPASS_GOVERNANCE_RETENTION));
    }
  }

  private void transact(ObjectTransaction transaction) {
    for (ObjectCondition condition : transaction.getConditionsList()) {
      actions.add(read(name(condition.getBucket(), condition.getKey(), "")));
    }
    for (ObjectOperation operation : transaction.getOperationsList()) {
      switch (operation.getKindCase()) {
        case PUT -> put(operation.getPut());
        case COPY -> copy(operation.getCopy());
        case COMPLETE_UPLOAD -> complete(operation.getCompleteUpload());
        case DELETE -> delete(operation.getDelete());
        case KIND_NOT_SET -> {}
      }
    }
  }

  /**
   * An import copies the policy before the objects, so its own writes are exempt. It needs the
   * bucket's owner or root, who could remove the policy.
   */
  private void transfer(TransferStep step) {
    if (step.hasSource()) {
      return;
    }
    switch (step.getKindCase()) {
      case PUT -> put(step.getPut());
      case COMPLETE_UPLOAD -> complete(step.getCompleteUpload());
      case CREATE_UPLOAD, DELETE_MARKER, KIND_NOT_SET -> {}
    }
  }

  private void check(ObjectName name, Conditions conditions) {
    if (ObjectConditions.revealMoreThanExistence(conditions)) {
      actions.add(read(name));
    }
  }

  private static AccessRequest putTo(String bucket, String key) {
    return AccessRequest.of(S3Action.PUT_OBJECT, bucket, key);
  }

  private static AccessRequest on(ObjectName name, S3Action onCurrent, S3Action onVersion) {
    return on(name, name.getVersionId().isEmpty() ? onCurrent : onVersion);
  }

  private static AccessRequest on(ObjectName name, S3Action action) {
    String versionId = name.getVersionId().toLowerCase(Locale.ROOT);
    return AccessRequest.of(action, name.getBucket(), name.getKey())
        .with("s3:VersionId", versionId.isEmpty() ? null : versionId);
  }
}
