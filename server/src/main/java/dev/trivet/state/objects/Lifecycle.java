package dev.trivet.state.objects;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.ExpiryCandidate;
import dev.trivet.proto.blobs.LifecycleRule;
import dev.trivet.proto.blobs.MaintainObjects;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Rows;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A bucket's lifecycle rules. The leader scans for candidates outside of apply, and apply checks
 * each again, so a candidate that was changed meanwhile is kept. Source: the S3 user guide,
 * "Lifecycle configuration elements".
 */
public final class Lifecycle {
  /** When a current version expires, and by which rule. */
  public record Expiry(String ruleId, long millis) {}

  private static final long DAY_MILLIS = 86_400_000L;
  private static final int MAX_RULES = 1_000;
  private static final int MAX_KEPT_VERSIONS = 100;

  private final Rows rows;
  private final String bucket;
  private final List<LifecycleRule> rules;
  private final long nowMillis;

  /** The bucket's enabled rules at a moment. */
  public Lifecycle(Rows rows, String bucket, long nowMillis) {
    BucketConfig config = ObjectQueries.config(rows, bucket, BucketConfig.Kind.LIFECYCLE);
    this.rows = rows;
    this.bucket = bucket;
    this.rules =
        config == null
            ? List.of()
            : config.getRulesList().stream().filter(LifecycleRule::getIsEnabled).toList();
    this.nowMillis = nowMillis;
  }

  /** The earliest expiry of a current version; null if no rule expires it. */
  public static @Nullable Expiry expiration(
      List<LifecycleRule> rules, String key, Manifest manifest) {
    Expiry first = null;
    for (LifecycleRule rule : rules) {
      long millis =
          rule.getExpirationDays() > 0
              ? due(manifest.getModifiedMillis(), rule.getExpirationDays())
              : rule.getExpirationDateMillis();
      if (millis != 0
          && rule.getIsEnabled()
          && matches(rule, key, manifest)
          && (first == null || millis < first.millis())) {
        first = new Expiry(rule.getId(), millis);
      }
    }
    return first;
  }

  public boolean isDue(Upload upload) {
    return rules.stream()
        .anyMatch(rule ->
            rule.getAbortUploadDays() > 0
                && upload.getKey().startsWith(rule.getPrefix())
                && isOver(upload.getCreatedMillis(), rule.getAbortUploadDays()));
  }

  /** Whether a version is to be deleted. For the current one that may mean a delete marker. */
  public boolean isDue(String key, Manifest version, boolean isLatest) {
    if (isLatest && !version.getIsDeleteMarker()) {
      Expiry expiry = expiration(rules, key, version);
      return expiry != null && expiry.millis() <= nowMillis;
    }
    if (ObjectLocks.isLocked(version, nowMillis, false)) {
      return false;
    }
    return rules.stream()
        .filter(rule -> matches(rule, key, version))
        .anyMatch(
            rule -> isLatest ? isMarkerDue(rule, key, version) : isOldDue(rule, key, version));
  }

  private boolean isMarkerDue(LifecycleRule rule, String key, Manifest marker) {
    boolean isWanted =
        rule.getExpireDeleteMarkers()
            || (rule.getExpirationDays() > 0
                && isOver(marker.getModifiedMillis(), rule.getExpirationDays()));
    return isWanted && Versions.olderThan(rows, bucket, key, marker.getVersion()) == null;
  }

  /** A version has been noncurrent since its successor was written. */
  private boolean isOldDue(LifecycleRule rule, String key, Manifest version) {
    if (rule.getNoncurrentDays() == 0
        || !isOver(version.getModifiedMillis(), rule.getNoncurrentDays())) {
      return false;
    }
    int needed = rule.getNewerNoncurrentVersions() + 1;
    List<Manifest> newer = Versions.newerThan(rows, bucket, key, version.getVersion(), needed);
    return newer.size() == needed
        && isOver(newer.getFirst().getModifiedMillis(), rule.getNoncurrentDays());
  }

  private boolean isOver(long sinceMillis, int days) {
    return due(sinceMillis, days) <= nowMillis;
  }

  private static long due(long sinceMillis, int days) {
    return (Math.ceilDiv(sinceMillis, DAY_MILLIS) + days) * DAY_MILLIS;
  }

  private static boolean matches(LifecycleRule rule, String key, Manifest version) {
    long size = version.getSizeBytes();
    return key.startsWith(rule.getPrefix())
        && version.getTagsMap().entrySet().containsAll(rule.getTagsMap().entrySet())
        && (!rule.hasSizeGreaterThan() || size > rule.getSizeGreaterThan())
        && (!rule.hasSizeLessThan() || size < rule.getSizeLessThan());
  }

  static void requireValid(List<LifecycleRule> rules) {
    require(rules.size() <= MAX_RULES, "a bucket has at most 1000 lifecycle rules");
    for (LifecycleRule rule : rules) {
      require(
          rule.getExpirationDays() >= 0
              && rule.getNoncurrentDays() >= 0
              && rule.getAbortUploadDays() >= 0
              && rule.getExpirationDateMillis() >= 0
              && rule.getSizeGreaterThan() >= 0
              && rule.getSizeLessThan() >= 0,
          "the numbers of a lifecycle rule cannot be negative");
      require(
          rule.getExpirationDays() == 0 || rule.getExpirationDateMillis() == 0,
          "a lifecycle rule expires objects after days or at a date, not both");
      require(
          Integer.compareUnsigned(rule.getNewerNoncurrentVersions(), MAX_KEPT_VERSIONS) <= 0,
          "a lifecycle rule keeps at most 100 noncurrent versions");
    }
  }

  private static void require(boolean isValid, String message) {
    if (!isValid) {
      throw ErrorCode.INVALID_ARGUMENT.exception(message);
    }
  }

  /** Removes the candidates that are due, and frees a bounded number of unused parts. */
  public static void maintain(EntryContext context, MaintainObjects command) {
    if (ObjectQueries.bucket(context.rows(), command.getBucket()) != null) {
      Lifecycle rules = new Lifecycle(context.rows(), command.getBucket(), context.timeMillis());
      BucketWriter writer = BucketWriter.openForExpiry(context, command.getBucket());
      for (ExpiryCandidate candidate : command.getCandidatesList()) {
        if (candidate.hasUploadId()) {
          rules.expireUpload(context, writer, candidate);
        } else {
          rules.expireVersion(writer, candidate.getKey(), candidate.getVersion());
        }
      }
      writer.save();
    }
    Parts.sweep(context);
  }

  private void expireUpload(EntryContext context, BucketWriter writer, ExpiryCandidate candidate) {
    Upload upload = Uploads.find(rows, bucket, candidate.getKey(), candidate.getUploadId());
    if (upload != null && isDue(upload)) {
      Uploads.remove(context, writer, upload);
    }
  }

  private void expireVersion(BucketWriter writer, String key, long number) {
    Manifest latest = Versions.find(rows, bucket, key, "");
    boolean isLatest = latest != null && latest.getVersion() == number;
    Manifest version = isLatest ? latest : Versions.old(rows, bucket, key, number);
    if (version == null || !isDue(key, version, isLatest)) {
      return;
    }
    if (isLatest && !version.getIsDeleteMarker()) {
      var _ = writer.delete(key);
    } else {
      writer.remove(key, version);
    }
  }
}
