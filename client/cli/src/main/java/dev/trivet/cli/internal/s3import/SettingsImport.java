package dev.trivet.cli.internal.s3import;

import static java.util.Objects.requireNonNullElse;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.ObjectLock;
import dev.trivet.proto.blobs.Retention;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.internal.transfers.ImportConfigRequest;
import dev.trivet.proto.internal.transfers.ImportConfigResponse;
import java.io.IOException;
import java.util.regex.Pattern;
import software.amazon.awssdk.services.s3.model.DefaultRetention;
import software.amazon.awssdk.services.s3.model.ObjectLockConfiguration;

/** Copies the settings of a bucket, and names those that Trivet does not have. */
record SettingsImport(S3Source source, String bucket, ImportOptions options, ImportReport report) {
  /** The first request for a bucket, so it also fails if the bucket or the access key is wrong. */
  Versioning versioning() throws IOException {
    var _ =
        source.call(
            s3 -> s3.listObjectsV2(list -> list.bucket(bucket).maxKeys(1).encodingType("url")));
    String document;
    try {
      document =
          source.document(
              (s3, with) ->
                  s3.getBucketVersioning(get -> get.bucket(bucket).overrideConfiguration(with)));
    } catch (IOException e) {
      throw new IOException("cannot read its versioning: " + e.getMessage(), e);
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
    return has(document, "<Status>\\s*Suspended") ? Versioning.SUSPENDED : Versioning.UNVERSIONED;
  }

  /** Copies what must be in force when the first object arrives. */
  void copyBeforeObjects(TargetBucket target) {
    copyObjectLock(target);
    copy(
        target,
        BucketConfig.Kind.POLICY,
        "policy",
        (s3, with) -> s3.getBucketPolicy(get -> get.bucket(bucket).overrideConfiguration(with)));
    copy(
        target,
        BucketConfig.Kind.CORS,
        "CORS rules",
        (s3, with) -> s3.getBucketCors(get -> get.bucket(bucket).overrideConfiguration(with)));
    copy(
        target,
        BucketConfig.Kind.TAGS,
        "tags",
        (s3, with) -> s3.getBucketTagging(get -> get.bucket(bucket).overrideConfiguration(with)));
  }

  /** These come last, because they could expire a version whose successors have not arrived. */
  void copyLifecycle(TargetBucket target) {
    copy(
        target,
        BucketConfig.Kind.LIFECYCLE,
        "lifecycle rules",
        (s3, with) ->
            s3.getBucketLifecycleConfiguration(
                get -> get.bucket(bucket).overrideConfiguration(with)));
  }

  void reportUnsupported() {
    probe(
        "default encryption",
        "<Rule>",
        (s3, with) ->
            s3.getBucketEncryption(get -> get.bucket(bucket).overrideConfiguration(with)));
    probe(
        "event notifications",
        "<Event>|<EventBridge",
        (s3, with) ->
            s3.getBucketNotificationConfiguration(
                get -> get.bucket(bucket).overrideConfiguration(with)));
    probe(
        "replication rules",
        "<Rule>",
        (s3, with) ->
            s3.getBucketReplication(get -> get.bucket(bucket).overrideConfiguration(with)));
    probe(
        "website hosting",
        "<IndexDocument>|<RedirectAll",
        (s3, with) -> s3.getBucketWebsite(get -> get.bucket(bucket).overrideConfiguration(with)));
    probe(
        "access logging",
        "<TargetBucket>[^<]",
        (s3, with) -> s3.getBucketLogging(get -> get.bucket(bucket).overrideConfiguration(with)));
    probe(
        "the public access block",
        ">true</(Block|Ignore|Restrict)",
        (s3, with) ->
            s3.getPublicAccessBlock(get -> get.bucket(bucket).overrideConfiguration(with)));
    probe(
        "grants of the bucket ACL",
        "(?s)<URI>[^<]|<Grant>.*<Grant>",
        (s3, with) -> s3.getBucketAcl(get -> get.bucket(bucket).overrideConfiguration(with)));
  }

  private void probe(String feature, String pattern, S3Source.DocumentRequest request) {
    try {
      if (has(source.document(request), pattern)) {
        report.omit(feature);
      }
    } catch (IOException e) {
      report.omit(feature + ", if any: " + e.getMessage());
    }
  }

  private void copy(
      TargetBucket target, BucketConfig.Kind kind, String name, S3Source.DocumentRequest request) {
    String subject = "the " + name + " of " + target.name();
    try {
      String document = source.document(request);
      if (options.isDryRun()) {
        return;
      }
      if (kind == BucketConfig.Kind.POLICY) {
        document =
            document.replaceAll(
                "(?<=\"arn:aws:s3:::)" + Pattern.quote(bucket) + "(?=[/\"*])", target.name());
      }
      ImportConfigResponse response =
          target
              .blobs()
              .transfers()
              .importConfig(
                  ImportConfigRequest.newBuilder()
                      .setBucket(target.name())
                      .setKind(kind)
                      .setDocument(ByteString.copyFromUtf8(document))
                      .build());
      response.getOmissionsList().forEach(report::omit);
      if (response.getIsKept()) {
        report.note("kept " + subject + ", which the source does not have");
      }
    } catch (IOException e) {
      report.fail(subject, e);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.INVALID_ARGUMENT) {
        throw e;
      }
      report.fail(subject, e);
    }
  }

  private void copyObjectLock(TargetBucket target) {
    ObjectLockConfiguration config;
    try {
      config =
          source
              .call(s3 -> s3.getObjectLockConfiguration(get -> get.bucket(bucket)))
              .objectLockConfiguration();
    } catch (IOException e) {
      if (!(e instanceof S3Source.Rejected rejected && rejected.isAbsence())) {
        report.fail("the object lock of " + target.name(), e);
      }
      return;
    }
    if (config == null
        || !"Enabled".equals(config.objectLockEnabledAsString())
        || options.isDryRun()) {
      return;
    }
    ObjectLock.Builder lock = ObjectLock.newBuilder();
    DefaultRetention retention = config.rule() == null ? null : config.rule().defaultRetention();
    if (retention != null) {
      lock.setDefaultMode(
              "COMPLIANCE".equalsIgnoreCase(retention.modeAsString())
                  ? Retention.Mode.COMPLIANCE
                  : Retention.Mode.GOVERNANCE)
          .setDays(requireNonNullElse(retention.days(), 0))
          .setYears(requireNonNullElse(retention.years(), 0));
    }
    target.setVersioning(Versioning.ENABLED);
    target
        .blobs()
        .updateBucket(
            UpdateBucket.newBuilder().setBucket(target.name()).setObjectLock(lock).build());
  }

  /** Comments do not count: MinIO responds with an example of a logging rule in one. */
  private static boolean has(String document, String pattern) {
    return Pattern.compile(pattern).matcher(document.replaceAll("(?s)<!--.*?-->", "")).find();
  }
}
