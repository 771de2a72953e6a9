package dev.trivet.s3import;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import dev.trivet.backup.storage.S3Rejection;
import dev.trivet.backup.storage.S3Request;
import dev.trivet.backup.storage.S3Response;
import dev.trivet.backup.storage.S3Xml;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.ObjectLock;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.transfers.ImportConfigRequest;
import dev.trivet.proto.transfers.ImportConfigResponse;
import dev.trivet.s3import.ListingPages.Overlap;
import java.io.IOException;
import java.time.Instant;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Copies the settings of a bucket, and names those that Trivet does not have. */
record SettingsImport(S3Source source, String bucket, ImportOptions options, ImportReport report) {
  /** The settings that Trivet stores as the source's documents. */
  private enum Copied {
    POLICY(BucketConfig.Kind.POLICY, "policy", "policy", "s3:GetBucketPolicy"),
    CORS(BucketConfig.Kind.CORS, "CORS rules", "cors", "s3:GetBucketCORS"),
    TAGS(BucketConfig.Kind.TAGS, "tags", "tagging", "s3:GetBucketTagging"),
    LIFECYCLE(
        BucketConfig.Kind.LIFECYCLE,
        "lifecycle rules",
        "lifecycle",
        "s3:GetLifecycleConfiguration");

    final BucketConfig.Kind kind;
    final String title;
    final String subresource;
    final String right;

    Copied(BucketConfig.Kind kind, String title, String subresource, String right) {
      this.kind = kind;
      this.title = title;
      this.subresource = subresource;
      this.right = right;
    }
  }

  /**
   * Returns the source's time. It is the first request for a bucket, so it also fails if the bucket
   * or the access key is wrong.
   */
  Instant connect() throws IOException {
    return source.get(
        S3Request.of(bucket)
            .with("list-type", "2")
            .with("max-keys", "1")
            .with("encoding-type", "url"),
        S3Response::date);
  }

  Versioning versioning() throws IOException {
    String document;
    try {
      document = document("versioning");
    } catch (IOException e) {
      throw S3Rejection.cannotRead("its versioning", "s3:GetBucketVersioning", e);
    }
    if (has(document, "<ExcludedPrefixes>|<ExcludeFolders>true")) {
      report.omit("the exclusion of prefixes or folders from versioning");
    }
    if (has(document, "<MfaDelete>Enabled")) {
      report.omit("MFA delete");
    }
    if (has(document, "<Status>\\s*Enabled")) {
      return Versioning.ENABLED;
    }
    if (has(document, "<Status>\\s*Suspended")) {
      return Versioning.SUSPENDED;
    }
    return document.isEmpty() && listsVersions() ? Versioning.ENABLED : Versioning.UNVERSIONED;
  }

  /** A server or proxy that does not report the state of versioning may still keep versions. */
  private boolean listsVersions() {
    ListingPages pages =
        new ListingPages(
            new SourceBucket(source, bucket, true, false), "", false, 1_000, Overlap.NONE);
    try {
      return pages.next().entries().stream()
          .anyMatch(version -> !version.id().getVersionId().equals(Manifests.NULL_VERSION));
    } catch (S3Rejection e) {
      if (!e.isAbsence()) {
        report.omit("old versions, if any: " + e.getMessage());
      }
      return false;
    } catch (IOException _) {
      return false; // The server ignores the parameter, and lists its objects.
    }
  }

  /** The bucket's object lock; null if it has none, or if that failed. */
  @Nullable ObjectLock objectLock() {
    try {
      S3Xml config = S3Xml.parse(document("object-lock"));
      if (!config.has("ObjectLockEnabled", "Enabled")) {
        return null;
      }
      S3Xml retention = config.child("Rule").child("DefaultRetention");
      ObjectLock.Builder lock = ObjectLock.newBuilder();
      if (!retention.textOf("Mode").isBlank()) {
        lock.setDefaultMode(SourceAttributes.modeOf(retention.textOf("Mode")))
            .setDays(Ints.saturatedCast(retention.numberOf("Days")))
            .setYears(Ints.saturatedCast(retention.numberOf("Years")));
      }
      return lock.build();
    } catch (IOException e) {
      report.fail(
          "the object lock of " + report.summary().getBucket(),
          S3Rejection.cannotRead("it", "s3:GetBucketObjectLockConfiguration", e));
      return null;
    }
  }

  /** Copies what must be in force when the first object arrives. */
  void copyBeforeObjects(TargetBucket target, @Nullable ObjectLock lock) {
    if (lock != null && !options.isDryRun()) {
      target.setVersioning(Versioning.ENABLED);
      target
          .blobs()
          .updateBucket(
              UpdateBucket.newBuilder().setBucket(target.name()).setObjectLock(lock).build());
    }
    if (!copy(target, Copied.POLICY)
        && !options.isDryRun()
        && !options.allowsPublic()
        && store(target, Copied.POLICY, "").getIsPublic()) {
      throw ErrorCode.PERMISSION_DENIED.exception(
          "bucket "
              + target.name()
              + " has a public policy that is not the source's; remove it, or add --allow-public");
    }
    copy(target, Copied.CORS);
    copy(target, Copied.TAGS);
  }

  void copyLifecycle(TargetBucket target) {
    copy(target, Copied.LIFECYCLE);
  }

  void reportUnsupported() {
    probe("default encryption", "encryption", "<Rule>");
    probe("event notifications", "notification", "<Event>|<EventBridge");
    probe("replication rules", "replication", "<Rule>");
    probe("website hosting", "website", "<IndexDocument>|<RedirectAll");
    probe("access logging", "logging", "<TargetBucket>[^<]");
    probe("the public access block", "publicAccessBlock", ">true</(Block|Ignore|Restrict)");
    probe("grants of the bucket ACL", "acl", "(?s)<URI>[^<]|<Grant>.*<Grant>");
  }

  private void probe(String feature, String subresource, String pattern) {
    try {
      if (has(document(subresource), pattern)) {
        report.omit(feature);
      }
    } catch (IOException e) {
      report.omit(feature + ", if any: " + e.getMessage());
    }
  }

  /** Returns whether the target has the source's setting now. */
  private boolean copy(TargetBucket target, Copied setting) {
    String subject = "the " + setting.title + " of " + target.name();
    try {
      String document = document(setting.subresource);
      if (setting == Copied.POLICY) {
        document = policyFor(target, document, subject);
      }
      if (options.isDryRun()) {
        return false;
      }
      ImportConfigResponse response = store(target, setting, document);
      response.getOmissionsList().forEach(report::omit);
      if (response.getIsKept()) {
        report.note("kept " + subject + ", which the source does not have");
      }
      return !document.isEmpty();
    } catch (IOException e) {
      report.fail(subject, S3Rejection.cannotRead("this setting", setting.right, e));
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.INVALID_ARGUMENT) {
        throw e;
      }
      report.fail(subject, e);
    }
    return false;
  }

  /** An empty document changes nothing. */
  private static ImportConfigResponse store(TargetBucket target, Copied setting, String document) {
    return target
        .blobs()
        .transfers()
        .importConfig(
            ImportConfigRequest.newBuilder()
                .setBucket(target.name())
                .setKind(setting.kind)
                .setDocument(ByteString.copyFromUtf8(document))
                .build());
  }

  /** The source's policy under the target's name, without what the source may not honor. */
  private String policyFor(TargetBucket target, String original, String subject)
      throws IOException {
    String policy =
        original.replaceAll(
            "(?<=\"arn:aws:s3:::)" + Pattern.quote(bucket) + "(?=[/\"*])", target.name());
    if (policy.isEmpty() || options.allowsPublic()) {
      return policy;
    }
    String closed = PublicStatements.remove(policy);
    String block = closed.equals(policy) ? null : publicAccessBlock();
    if (block == null) {
      return policy;
    }
    report.fail(
        subject,
        new IOException(
            "its statements for everyone were left out, because "
                + block
                + "; --allow-public copies them"));
    return closed;
  }

  /** Why the source may ignore a public policy; null if it does not. */
  private @Nullable String publicAccessBlock() {
    try {
      if (has(
          document("publicAccessBlock"),
          "(?i)true\\s*</(RestrictPublicBuckets|BlockPublicPolicy)")) {
        return "the source blocks public access";
      }
    } catch (IOException e) {
      return "the source's public access block cannot be read (" + e.getMessage() + ")";
    }
    return source.isAmazon()
        ? "the AWS account may block public access, which a bucket does not show"
        : null;
  }

  private String document(String subresource) throws IOException {
    return source.document(S3Request.of(bucket), subresource);
  }

  /** Comments do not count: MinIO responds with an example of a logging rule in one. */
  private static boolean has(String document, String pattern) {
    return Pattern.compile(pattern).matcher(document.replaceAll("(?s)<!--.*?-->", "")).find();
  }
}
