package dev.trivet.api.s3.objects;

import dev.trivet.api.blobs.Requester;
import dev.trivet.api.s3.auth.S3AuthException;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlElement;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.DeletedObject;
import dev.trivet.proto.blobs.Deletion;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.state.objects.ObjectConditions;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** DeleteObject and DeleteObjects. */
public final class Deletes {
  private static final int MAX_KEYS = 1000;

  private Deletes() {}

  /** DeleteObject. */
  public static void delete(S3Call call) {
    Deletion deletion =
        Deletion.newBuilder()
            .setKey(call.key())
            .setVersionId(call.versionId())
            .setConditions(Preconditions.of(call.headers()))
            .build();
    Batch batch = new Batch(call);
    try (ReadView view = call.view()) {
      batch.add(view, deletion);
    }
    DeletedObject result = batch.apply().getFirst();
    if (isFailure(deletion, result)) {
      throw ErrorCode.valueOf(result.getErrorCode()).exception(result.getErrorMessage());
    }
    if (result.getIsDeleteMarker()) {
      call.setHeader("x-amz-delete-marker", "true");
    }
    if (!result.getVersionId().isEmpty()) {
      call.setHeader("x-amz-version-id", result.getVersionId());
    }
    call.respond(204);
  }

  private record Request(List<Deletion> deletions, boolean isQuiet) {}

  /** DeleteObjects: one command, with a result for each key. */
  public static void deleteMany(S3Call call) {
    if (call.identity().isAnonymous()) {
      call.requirePolicy();
    }
    Request request = call.readXml(Deletes::parse, "Delete");
    XmlWriter xml = XmlWriter.document("DeleteResult");
    Batch batch = new Batch(call);
    try (ReadView view = call.view()) {
      var _ = ObjectQueries.requireBucket(view, call.bucket());
      for (Deletion deletion : request.deletions()) {
        try {
          batch.add(view, deletion);
        } catch (S3AuthException e) {
          addError(xml, deletion, e.code(), String.valueOf(e.getMessage()));
        }
      }
    }
    List<DeletedObject> results = batch.apply();
    List<Deletion> deleted = new ArrayList<>();
    for (int i = 0; i < results.size(); i++) {
      Deletion deletion = batch.command.getObjects(i);
      DeletedObject result = results.get(i);
      if (isFailure(deletion, result)) {
        String code = ErrorCode.valueOf(result.getErrorCode()).s3Code();
        addError(xml, deletion, code, result.getErrorMessage());
        continue;
      }
      deleted.add(deletion);
      if (!request.isQuiet()) {
        open(xml, "Deleted", deletion);
        if (result.getIsDeleteMarker()) {
          xml.add("DeleteMarker", true).add("DeleteMarkerVersionId", result.getVersionId());
        }
        xml.close();
      }
    }
    call.setDeleted(deleted);
    call.respond(xml);
  }

  /** As in S3, a condition on the size or time does not fail for an object that is gone. */
  private static boolean isFailure(Deletion deletion, DeletedObject result) {
    return result.getErrorCode().equals(ErrorCode.OBJECT_NOT_FOUND.name())
        ? deletion.getConditions().getIfMatchCount() > 0
        : !result.getErrorCode().isEmpty();
  }

  private static Request parse(XmlElement delete) {
    List<XmlElement> objects = delete.allowOnly("Object", "Quiet").all("Object");
    if (objects.isEmpty() || objects.size() > MAX_KEYS) {
      throw XmlElement.malformed("a request deletes 1 to " + MAX_KEYS + " objects");
    }
    XmlElement quiet = delete.find("Quiet");
    return new Request(
        objects.stream().map(Deletes::parseObject).toList(), quiet != null && quiet.asBoolean());
  }

  private static Deletion parseObject(XmlElement object) {
    Deletion.Builder deletion = Deletion.newBuilder().setKey(object.require("Key").text());
    for (XmlElement child : object.children()) {
      switch (child.name()) {
        case "Key" -> {}
        case "VersionId" -> deletion.setVersionId(child.token());
        case "ETag" ->
            deletion.getConditionsBuilder().addIfMatch(Preconditions.unquoted(child.text()));
        case "Size" -> deletion.getConditionsBuilder().setSizeIs(child.asLong());
        case "LastModifiedTime" ->
            deletion
                .getConditionsBuilder()
                .setModifiedAt(Preconditions.epochSeconds(child.token()));
        default -> throw XmlElement.malformed("Object cannot contain " + child.name());
      }
    }
    return deletion.build();
  }

  private static void addError(XmlWriter xml, Deletion deletion, String code, String message) {
    open(xml, "Error", deletion).add("Code", code).add("Message", message).close();
  }

  private static XmlWriter open(XmlWriter xml, String element, Deletion deletion) {
    return xml.open(element)
        .add("Key", deletion.getKey())
        .addIfPresent("VersionId", deletion.getVersionId());
  }

  /** The deletions that are authorized so far. */
  private static final class Batch {
    private final S3Call call;
    private final DeleteObjects.Builder command;
    private @Nullable Requester requester;

    Batch(S3Call call) {
      this.call = call;
      this.command =
          DeleteObjects.newBuilder()
              .setBucket(call.bucket())
              .setBypassGovernance(call.headers().isTrue("x-amz-bypass-governance-retention"));
    }

    /** Throws {@code S3AuthException}, and adds nothing, if the deletion is not allowed. */
    void add(Rows view, Deletion deletion) {
      String versionId = deletion.getVersionId().isEmpty() ? null : deletion.getVersionId();
      S3Action action = versionId == null ? S3Action.DELETE_OBJECT : S3Action.DELETE_OBJECT_VERSION;
      AccessRequest delete = call.access(action, call.bucket(), deletion.getKey(), versionId);
      Requester allowed = call.authorize(view, delete);
      if (ObjectConditions.revealMoreThanExistence(deletion.getConditions())) {
        AccessRequest read =
            ObjectAccess.read(call, call.bucket(), deletion.getKey(), deletion.getVersionId());
        allowed = call.authorizeAlso(view, allowed, read);
      }
      // Some tools always send the header; it matters only for a version in a bucket with locks.
      if (command.getBypassGovernance()
          && versionId != null
          && ObjectQueries.requireBucket(view, call.bucket()).hasObjectLock()) {
        AccessRequest bypass =
            call.access(
                S3Action.BYPASS_GOVERNANCE_RETENTION, call.bucket(), deletion.getKey(), versionId);
        allowed = call.authorizeAlso(view, allowed, bypass);
      }
      requester = requester == null ? allowed : requester.with(allowed);
      command.addObjects(deletion);
    }

    List<DeletedObject> apply() {
      return requester == null
          ? List.of()
          : call.writer(requester)
              .apply(ObjectCommand.newBuilder().setDelete(command))
              .getDeletedList();
    }
  }
}
