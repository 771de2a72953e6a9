package dev.trivet.api.s3.policy;

import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;

/**
 * The restrictions of an access key, on top of its user's permissions.
 *
 * @param bucketPrefix the key is valid only for buckets whose names start with this
 * @param bucket unless it is empty, the key is valid only for this bucket's objects
 */
public record KeyScope(boolean isReadOnly, String bucketPrefix, String bucket) {
  public static final KeyScope FULL = new KeyScope(false, "", "");

  public static KeyScope of(CreateAccessKeyRequest settings) {
    return new KeyScope(settings.getReadOnly(), settings.getBucketPrefix(), settings.getBucket());
  }

  public boolean coversBucket(String name) {
    return bucket.isEmpty() ? name.startsWith(bucketPrefix) : name.equals(bucket);
  }
}
