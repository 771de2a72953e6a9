package dev.trivet.cli.auth;

import dev.trivet.cli.options.Quantities;
import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The restrictions of a new access key. */
final class AccessKeySettings implements CommandScoped {
  @Option(
      names = "--bucket",
      paramLabel = "NAME",
      description = "The key is valid only for the objects of this bucket, which must exist.")
  private @Nullable String bucket;

  @Option(
      names = "--expires",
      paramLabel = "DURATION",
      description = "The key stops working after this time, such as 90d.")
  private @Nullable String expires;

  @Option(names = "--read-only", description = "The key cannot change anything.")
  private boolean isReadOnly;

  @Option(
      names = "--allow-delete-versions",
      description = "With --bucket: the key can also destroy old versions.")
  private boolean mayDeleteVersions;

  @Option(
      names = "--allow-retention",
      description = "With --bucket: the key can also lock objects for a time.")
  private boolean maySetRetention;

  @Option(
      names = "--bucket-prefix",
      paramLabel = "PREFIX",
      description = "The key is valid only for buckets whose names start with this.")
  private String bucketPrefix = "";

  @Option(names = "--description", paramLabel = "TEXT", description = "What the key is for.")
  private String description = "";

  CreateAccessKeyRequest request(String user) {
    if (user.isEmpty() && bucket == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give --bucket NAME, or a USER");
    }
    long lifetimeMillis =
        expires == null ? 0 : Quantities.durationWithUnit("--expires", expires).toMillis();
    if (expires != null && lifetimeMillis <= 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--expires must be positive; leave it out for a key that does not expire");
    }
    // An unset shell variable must not yield a key for all buckets.
    if (bucket != null && bucket.isBlank()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--bucket is empty");
    }
    return CreateAccessKeyRequest.newBuilder()
        .setUser(user)
        .setBucket(bucket == null ? "" : bucket)
        .setLifetimeMillis(lifetimeMillis)
        .setReadOnly(isReadOnly)
        .setMayDeleteVersions(mayDeleteVersions)
        .setMaySetRetention(maySetRetention)
        .setBucketPrefix(bucketPrefix)
        .setDescription(description)
        .build();
  }
}
