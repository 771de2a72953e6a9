package dev.trivet.api.s3.objects;

import dev.trivet.api.blobs.Requester;
import dev.trivet.api.s3.auth.S3AuthException;
import dev.trivet.api.s3.call.CannedAcls;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.Conditions;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.state.objects.ObjectConditions;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.Uploads;
import dev.trivet.store.Rows;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The actions that writes of objects need. The arguments are those of the command that will be
 * applied, so a policy sees what is stored.
 */
final class ObjectAccess {
  private ObjectAccess() {}

  /** An action on the request's object that stores these tags. */
  static AccessRequest tagging(S3Call call, S3Action action, Map<String, String> tags) {
    return call.access(action).withTags(AccessRequest.REQUEST_TAG, tags);
  }

  /** Authorizes uploading an object with these attributes. */
  static Requester authorizePut(S3Call call, Rows view, ObjectAttributes attributes) {
    return authorizePut(call, view, call.access(S3Action.PUT_OBJECT), attributes);
  }

  /** Authorizes {@code s3:PutObject} and the further action that each attribute needs. */
  static Requester authorizePut(
      S3Call call, Rows view, AccessRequest put, ObjectAttributes attributes) {
    AccessRequest request = put.withTags(AccessRequest.REQUEST_TAG, attributes.getTagsMap());
    Requester requester = call.authorize(view, request);
    if (attributes.getTagsCount() > 0) {
      requester =
          call.authorizeAlso(view, requester, request.withAction(S3Action.PUT_OBJECT_TAGGING));
    }
    if (attributes.hasRetention()) {
      requester =
          call.authorizeAlso(view, requester, request.withAction(S3Action.PUT_OBJECT_RETENTION));
    }
    if (attributes.hasLegalHold()) {
      requester =
          call.authorizeAlso(view, requester, request.withAction(S3Action.PUT_OBJECT_LEGAL_HOLD));
    }
    if (CannedAcls.isPublicRead(call.headers())) {
      requester = call.authorizeAlso(view, requester, request.withAction(S3Action.PUT_OBJECT_ACL));
      var _ = ObjectQueries.requireBucket(view, call.bucket());
      CannedAcls.requirePublic(call, view, attributes.getTagsMap());
    }
    return requester;
  }

  /** Reading the current version if the id is empty, and otherwise that version. */
  static AccessRequest read(S3Call call, String bucket, String key, String versionId) {
    S3Action action = versionId.isEmpty() ? S3Action.GET_OBJECT : S3Action.GET_OBJECT_VERSION;
    return call.access(action, bucket, key, versionId);
  }

  /**
   * Also authorizes reading the request's object, if a write's conditions reveal something of it.
   */
  static Requester authorizeConditions(
      S3Call call, Rows view, Requester requester, Conditions conditions) {
    return ObjectConditions.revealMoreThanExistence(conditions)
        ? call.authorizeAlso(view, requester, read(call, call.bucket(), call.key(), ""))
        : requester;
  }

  /** Adding to or completing an upload, whose object gets the tags given at its creation. */
  static AccessRequest putToUpload(S3Call call, Rows view, UploadName name) {
    Upload upload = find(view, name);
    // Completing may be repeated after the upload has become the object.
    Manifest object =
        upload == null ? ObjectQueries.head(view, name.getBucket(), name.getKey()) : null;
    Map<String, String> tags =
        upload != null
            ? upload.getAttributes().getTagsMap()
            : object != null ? object.getTagsMap() : Map.of();
    return call.access(S3Action.PUT_OBJECT, name.getBucket(), name.getKey(), null)
        .withTags(AccessRequest.REQUEST_TAG, tags);
  }

  /**
   * Authorizes aborting an upload or listing its parts. As in Amazon S3, the user who created it
   * needs only {@code s3:PutObject}, unless the policy denies the action.
   */
  static Requester authorizeOnUpload(S3Call call, Rows view, S3Action action, UploadName name) {
    AccessRequest request = call.access(action, name.getBucket(), name.getKey(), null);
    try {
      return call.authorize(view, request);
    } catch (S3AuthException e) {
      Upload upload = find(view, name);
      if (upload == null
          || call.identity().isAnonymous()
          || !upload.getInitiator().equals(call.identity().user())
          || call.backend().authorizer().isDeniedByPolicy(call.identity(), request, view)) {
        throw e;
      }
      return call.authorize(view, putToUpload(call, view, name));
    }
  }

  private static @Nullable Upload find(Rows view, UploadName name) {
    try {
      return Uploads.require(view, name);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.UPLOAD_NOT_FOUND) {
        throw e;
      }
      return null;
    }
  }
}
