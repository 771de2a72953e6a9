package dev.trivet.api.s3.objects;

import dev.trivet.api.blobs.ObjectReader;
import dev.trivet.api.blobs.ObjectWriter;
import dev.trivet.api.blobs.Requester;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.call.Tags;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlElement;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.Retention;
import dev.trivet.proto.blobs.UpdateObject;
import dev.trivet.store.ReadView;
import java.util.Map;

/** A version's tags, retention and legal hold. */
public final class ObjectSettings {
  private ObjectSettings() {}

  public static void getTagging(S3Call call) {
    S3Action action =
        call.versionId().isEmpty()
            ? S3Action.GET_OBJECT_TAGGING
            : S3Action.GET_OBJECT_VERSION_TAGGING;
    Manifest manifest = call.read(action, reader -> head(call, reader));
    ObjectHeaders.setVersion(call, manifest);
    call.respond(Tags.toXml(manifest.getTagsMap()));
  }

  /** No object has annotations, because none can be stored. A copy of all properties lists them. */
  public static void getAnnotations(S3Call call) {
    S3Action action =
        call.versionId().isEmpty() ? S3Action.GET_OBJECT : S3Action.GET_OBJECT_VERSION;
    var _ = call.read(action, reader -> head(call, reader));
    if (call.query("annotationName") != null) {
      throw S3Error.NO_SUCH_ANNOTATION.exception();
    }
    call.respond(
        XmlWriter.document("ListObjectAnnotationsOutput")
            .add("Bucket", call.bucket())
            .add("Key", call.key())
            .add("AnnotationCount", 0));
  }

  public static void putTagging(S3Call call) {
    if (call.identity().isAnonymous()) {
      call.requirePolicy();
    }
    // Read first, as a policy may depend on the new tags.
    Map<String, String> tags =
        call.readXml(xml -> Tags.fromXml(xml, Tags.MAX_OF_OBJECT), "Tagging");
    S3Action action =
        call.versionId().isEmpty()
            ? S3Action.PUT_OBJECT_TAGGING
            : S3Action.PUT_OBJECT_VERSION_TAGGING;
    Requester requester;
    try (ReadView view = call.view()) {
      requester = call.authorize(view, ObjectAccess.tagging(call, action, tags));
    }
    UpdateObject.Builder update = UpdateObject.newBuilder();
    update.getTagsBuilder().putAllTags(tags);
    apply(call, call.writer(requester), update);
    call.respond(200);
  }

  public static void deleteTagging(S3Call call) {
    ObjectWriter writer =
        call.writer(
            call.versionId().isEmpty()
                ? S3Action.DELETE_OBJECT_TAGGING
                : S3Action.DELETE_OBJECT_VERSION_TAGGING);
    apply(call, writer, UpdateObject.newBuilder().setTags(UpdateObject.Tags.getDefaultInstance()));
    call.respond(204);
  }

  public static void getRetention(S3Call call) {
    Retention retention = lockable(call, S3Action.GET_OBJECT_RETENTION).getRetention();
    if (retention.getMode() == Retention.Mode.NONE) {
      throw S3Error.NO_SUCH_OBJECT_LOCK_CONFIGURATION.exception();
    }
    call.respond(
        XmlWriter.document("Retention")
            .add("Mode", retention.getMode().name())
            .add("RetainUntilDate", XmlWriter.timestamp(retention.getUntilMillis())));
  }

  public static void putRetention(S3Call call) {
    boolean isBypass = call.headers().isTrue("x-amz-bypass-governance-retention");
    Requester requester;
    try (ReadView view = call.view()) {
      requester = call.authorize(view, S3Action.PUT_OBJECT_RETENTION);
      if (isBypass) {
        requester =
            call.authorizeAlso(view, requester, call.access(S3Action.BYPASS_GOVERNANCE_RETENTION));
      }
    }
    Retention retention =
        call.readXml(ObjectSettings::parseRetention, "Retention", "ObjectLockRetention");
    apply(
        call,
        call.writer(requester),
        UpdateObject.newBuilder().setRetention(retention).setBypassGovernance(isBypass));
    call.respond(200);
  }

  /** An empty document removes the retention. */
  private static Retention parseRetention(XmlElement xml) {
    return xml.allowOnly("Mode", "RetainUntilDate").children().isEmpty()
        ? Retention.getDefaultInstance()
        : ObjectHeaders.retention(
            xml.require("Mode").token(),
            xml.require("RetainUntilDate").token(),
            S3Error.MALFORMED_XML);
  }

  public static void getLegalHold(S3Call call) {
    Manifest manifest = lockable(call, S3Action.GET_OBJECT_LEGAL_HOLD);
    if (!manifest.hasLegalHold()) {
      throw S3Error.NO_SUCH_OBJECT_LOCK_CONFIGURATION.exception();
    }
    call.respond(
        XmlWriter.document("LegalHold").add("Status", manifest.getLegalHold() ? "ON" : "OFF"));
  }

  public static void putLegalHold(S3Call call) {
    ObjectWriter placing = call.writer(S3Action.PUT_OBJECT_LEGAL_HOLD);
    boolean isOn =
        call.readXml(
            xml -> ObjectHeaders.legalHold(xml.require("Status").token(), S3Error.MALFORMED_XML),
            "LegalHold",
            "ObjectLockLegalHold");
    ObjectWriter writer = isOn ? placing : call.writer(S3Action.LIFT_OBJECT_LEGAL_HOLD);
    apply(call, writer, UpdateObject.newBuilder().setLegalHold(isOn));
    call.respond(200);
  }

  private static Manifest lockable(S3Call call, S3Action action) {
    return call.read(
        action,
        reader -> {
          if (!reader.bucket(call.bucket()).hasObjectLock()) {
            throw S3Error.INVALID_REQUEST.exception("Bucket is missing Object Lock Configuration");
          }
          return head(call, reader);
        });
  }

  private static Manifest head(S3Call call, ObjectReader reader) {
    return reader.head(call.bucket(), call.key(), call.versionId());
  }

  private static void apply(S3Call call, ObjectWriter writer, UpdateObject.Builder update) {
    update.setObject(
        ObjectName.newBuilder()
            .setBucket(call.bucket())
            .setKey(call.key())
            .setVersionId(call.versionId()));
    ObjectHeaders.setVersion(
        call, writer.apply(ObjectCommand.newBuilder().setUpdate(update)).getManifest());
  }
}
