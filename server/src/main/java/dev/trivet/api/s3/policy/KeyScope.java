package dev.trivet.api.s3.policy;

import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;

/**
 * The restrictions of an access key, on top of its user's permissions.
 *
 * @param bucketPrefix the key is valid only for buckets whose names start with this
 * @param bucket unless it is empty, the key is valid only for this bucket's objects
 */
public record KeyScope(
    boolean isReadOnly,
    String bucketPrefix,
    String bucket,
    boolean mayDeleteVersions,
    boolean maySetRetention) {
  public static final KeyScope FULL = new KeyScope(false, "", "", true, true);

  public static KeyScope of(AccessKeyRecord key) {
    CreateAccessKeyRequest settings = key.getSettings();
    return new KeyScope(
        settings.getReadOnly(),
        settings.getBucketPrefix(),
        settings.getBucket(),
        !key.getProtectsVersions() || settings.getMayDeleteVersions(),
        !key.getProtectsVersions() || settings.getMaySetRetention());
  }

  public boolean coversBucket(String name) {
    return bucket.isEmpty() ? name.startsWith(bucketPrefix) : name.equals(bucket);
  }
}
