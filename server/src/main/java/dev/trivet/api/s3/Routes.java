package dev.trivet.api.s3;

import static dev.trivet.api.s3.Operation.admin;
import static dev.trivet.api.s3.Operation.deletion;
import static dev.trivet.api.s3.Operation.plain;

import dev.trivet.api.s3.buckets.Acls;
import dev.trivet.api.s3.buckets.BucketConfigs;
import dev.trivet.api.s3.buckets.Buckets;
import dev.trivet.api.s3.buckets.ListOperations;
import dev.trivet.api.s3.buckets.Notifications;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.http.RequestTarget;
import dev.trivet.api.s3.objects.BodyReceiver;
import dev.trivet.api.s3.objects.Copies;
import dev.trivet.api.s3.objects.Deletes;
import dev.trivet.api.s3.objects.Downloads;
import dev.trivet.api.s3.objects.Multiparts;
import dev.trivet.api.s3.objects.ObjectSettings;
import dev.trivet.api.s3.objects.Puts;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Selects a request's operation by its method and subresource. A write never ignores an unknown
 * query parameter: {@code PUT /bucket/key?unknown} must not overwrite the key. Nor does the read of
 * an S3 client ignore an unknown subresource, which is a name without a value. That of a browser
 * does, because links carry parameters of their own, as in {@code font.woff2?download}.
 */
final class Routes {
  /** Query parameters that qualify an operation rather than select one. */
  private static final Pattern PARAMETER =
      Pattern.compile(
          "prefix|delimiter|marker|max-(keys|uploads|parts|buckets)|encoding-type|list-type"
              + "|continuation-token|start-after|fetch-owner|bucket-region|versionId|partNumber"
              + "|annotation-prefix"
              + "|(key|version-id|upload-id|part-number)-marker|response-.*|[xX]-.*");

  /** The subresources of Amazon S3 that are not implemented. */
  private static final Pattern UNIMPLEMENTED =
      Pattern.compile(
          "abac|accelerate|analytics|default-storage-class|encryption|intelligent-tiering|inventory"
              + "|logging|metadata(AnnotationTable|Configuration|InventoryTable|JournalTable|Table)"
              + "|metrics|ownershipControls|part|publicAccessBlock|renameObject|replication|requestPayment"
              + "|restore|select|session|torrent|website");

  private static final Pattern ANY_SUBRESOURCE = Pattern.compile("[a-zA-Z].*");

  /** The writes that can address one version of an object. */
  private static final Pattern VERSIONED_WRITE =
      Pattern.compile("DELETE |(PUT|DELETE) (tagging|retention|legal-hold|acl)");

  private static final Operation LIST_BUCKETS = plain("ListBuckets", Buckets::list);

  /** By method, then a space and the subresource if there is one. */
  final Map<String, Operation> ofBuckets = new HashMap<>();

  final Map<String, Operation> ofObjects = new HashMap<>();
  private final Set<String> subresources = new HashSet<>();

  Routes(BodyReceiver receiver) {
    Puts puts = new Puts(receiver);
    Multiparts multiparts = new Multiparts(receiver);

    bucket("PUT", "", admin("CreateBucket", Buckets::create));
    bucket("DELETE", "", admin("DeleteBucket", Buckets::delete));
    bucket("HEAD", "", plain("HeadBucket", Buckets::head));
    bucket("GET", "", plain("ListObjects", ListOperations::listObjects));
    bucket("GET", "versions", plain("ListObjectVersions", ListOperations::listVersions));
    bucket("GET", "uploads", plain("ListMultipartUploads", ListOperations::listUploads));
    bucket("POST", "", plain("PostObject", puts::post));
    bucket("POST", "delete", deletion("DeleteObjects", Deletes::deleteMany));
    bucket("GET", "location", plain("GetBucketLocation", Buckets::getLocation));
    bucket("GET", "versioning", plain("GetBucketVersioning", Buckets::getVersioning));
    bucket("PUT", "versioning", admin("PutBucketVersioning", Buckets::putVersioning));
    bucket("GET", "object-lock", plain("GetObjectLockConfiguration", Buckets::getObjectLock));
    bucket("PUT", "object-lock", admin("PutObjectLockConfiguration", Buckets::putObjectLock));
    bucket("GET", "lifecycle", plain("GetBucketLifecycle", BucketConfigs::getLifecycle));
    bucket("PUT", "lifecycle", admin("PutBucketLifecycle", BucketConfigs::putLifecycle));
    bucket("DELETE", "lifecycle", admin("DeleteBucketLifecycle", BucketConfigs::deleteLifecycle));
    bucket("GET", "cors", plain("GetBucketCors", BucketConfigs::getCors));
    bucket("PUT", "cors", admin("PutBucketCors", BucketConfigs::putCors));
    bucket("DELETE", "cors", admin("DeleteBucketCors", BucketConfigs::deleteCors));
    bucket("GET", "policy", plain("GetBucketPolicy", BucketConfigs::getPolicy));
    bucket("PUT", "policy", admin("PutBucketPolicy", BucketConfigs::putPolicy));
    bucket("DELETE", "policy", admin("DeleteBucketPolicy", BucketConfigs::deletePolicy));
    bucket("GET", "policyStatus", plain("GetBucketPolicyStatus", BucketConfigs::getPolicyStatus));
    bucket("GET", "tagging", plain("GetBucketTagging", BucketConfigs::getTagging));
    bucket("PUT", "tagging", admin("PutBucketTagging", BucketConfigs::putTagging));
    bucket("DELETE", "tagging", admin("DeleteBucketTagging", BucketConfigs::deleteTagging));
    bucket("GET", "notification", plain("GetBucketNotification", Notifications::get));
    bucket("PUT", "notification", admin("PutBucketNotification", Notifications::put));
    bucket("GET", "acl", plain("GetBucketAcl", Acls::get));
    bucket("PUT", "acl", admin("PutBucketAcl", Acls::put));

    object("GET", "", plain("GetObject", Downloads::get));
    object("HEAD", "", plain("HeadObject", Downloads::get));
    object("GET", "attributes", plain("GetObjectAttributes", Downloads::getAttributes));
    object("PUT", "", plain("PutObject", copyOr(Copies::copy, puts::put)));
    object("DELETE", "", deletion("DeleteObject", Deletes::delete));
    object("POST", "uploads", plain("CreateMultipartUpload", Multiparts::create));
    object("PUT", "uploadId", plain("UploadPart", copyOr(Copies::copyPart, multiparts::putPart)));
    object("POST", "uploadId", plain("CompleteMultipartUpload", Multiparts::complete));
    object("DELETE", "uploadId", plain("AbortMultipartUpload", Multiparts::abort));
    object("GET", "uploadId", plain("ListParts", Multiparts::listParts));
    object("GET", "tagging", plain("GetObjectTagging", ObjectSettings::getTagging));
    object("PUT", "tagging", plain("PutObjectTagging", ObjectSettings::putTagging));
    object("DELETE", "tagging", plain("DeleteObjectTagging", ObjectSettings::deleteTagging));
    object("GET", "retention", plain("GetObjectRetention", ObjectSettings::getRetention));
    object("PUT", "retention", admin("PutObjectRetention", ObjectSettings::putRetention));
    object("GET", "legal-hold", plain("GetObjectLegalHold", ObjectSettings::getLegalHold));
    object("PUT", "legal-hold", admin("PutObjectLegalHold", ObjectSettings::putLegalHold));
    object("GET", "annotation", plain("ListObjectAnnotations", ObjectSettings::getAnnotations));
    object("GET", "acl", plain("GetObjectAcl", Acls::get));
    object("PUT", "acl", plain("PutObjectAcl", Acls::put));
  }

  private void bucket(String method, String subresource, Operation operation) {
    ofBuckets.put(method + " " + subresource, operation);
    subresources.add(subresource);
  }

  private void object(String method, String subresource, Operation operation) {
    ofObjects.put(method + " " + subresource, operation);
    subresources.add(subresource);
  }

  private static Consumer<S3Call> copyOr(Consumer<S3Call> copy, Consumer<S3Call> upload) {
    return call -> (call.headers().get(Copies.SOURCE) == null ? upload : copy).accept(call);
  }

  /**
   * Throws {@code NotImplemented} or {@code MethodNotAllowed} if there is no such operation.
   *
   * @param isS3Client whether the request is signed, or comes from an SDK
   */
  Operation find(String method, RequestTarget target, boolean isS3Client) {
    String subresource =
        subresource(method, target.query(), isS3Client ? ANY_SUBRESOURCE : UNIMPLEMENTED);
    if (target.bucket().isEmpty()) {
      if (!method.equals("GET") || !subresource.isEmpty()) {
        throw (method.equals("POST") ? S3Error.NOT_IMPLEMENTED : S3Error.METHOD_NOT_ALLOWED)
            .exception();
      }
      return LIST_BUCKETS;
    }
    Operation operation =
        (target.key().isEmpty() ? ofBuckets : ofObjects).get(method + " " + subresource);
    if (operation == null) {
      throw S3Error.METHOD_NOT_ALLOWED.exception().with("Method", method);
    }
    if (!isRead(method)) {
      if (subresource.isEmpty()) {
        requireAbsent(target, "partNumber");
      }
      if (target.key().isEmpty()
          || !VERSIONED_WRITE.matcher(method + " " + subresource).matches()) {
        requireAbsent(target, "versionId");
      }
    }
    return operation;
  }

  private static void requireAbsent(RequestTarget target, String parameter) {
    if (target.query().containsKey(parameter)) {
      throw S3Error.INVALID_ARGUMENT.exception("This operation does not accept " + parameter);
    }
  }

  private String subresource(String method, Map<String, String> query, Pattern rejectedInRead) {
    String found = "";
    for (Map.Entry<String, String> parameter : query.entrySet()) {
      String name = parameter.getKey();
      if (!name.isEmpty() && subresources.contains(name)) {
        if (!found.isEmpty()) {
          throw S3Error.INVALID_ARGUMENT.exception("The query has both " + found + " and " + name);
        }
        found = name;
      } else if (!PARAMETER.matcher(name).matches()
          && (!isRead(method)
              || (parameter.getValue().isEmpty() && rejectedInRead.matcher(name).matches()))) {
        throw S3Error.NOT_IMPLEMENTED.exception("The subresource " + name + " is not implemented");
      }
    }
    return found;
  }

  static boolean isRead(String method) {
    return method.equals("GET") || method.equals("HEAD");
  }
}
