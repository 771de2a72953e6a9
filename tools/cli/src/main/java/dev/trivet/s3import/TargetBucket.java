package dev.trivet.s3import;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.client.Blobs;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.CreateBucketRequest;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.transfer.ObjectListing;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The bucket in Trivet that an import writes to. Thread-safe. */
final class TargetBucket {
  private static final int LOOKUP_PAGE = 16;

  /** From this feature level on, S3 does not show a new bucket until it is {@link #finish}ed. */
  private static final int UNFINISHED_LEVEL = 11;

  private final Blobs blobs;
  private final String name;

  /** Null in a dry run if the bucket does not exist. */
  private final @Nullable BucketRecord initial;

  @GuardedBy("this") private Versioning versioning;

  private TargetBucket(Blobs blobs, String name, @Nullable BucketRecord initial) {
    this.blobs = blobs;
    this.name = name;
    this.initial = initial;
    this.versioning = initial == null ? Versioning.UNVERSIONED : initial.getVersioning();
  }

  static TargetBucket open(TrivetClient client, String name, boolean creates) {
    Blobs blobs = client.blobs();
    if (creates) {
      blobs.ensureBucket(
          CreateBucketRequest.newBuilder()
              .setBucket(name)
              .setIsUnfinished(client.cluster().status().getFeatureLevel() >= UNFINISHED_LEVEL)
              .build());
    }
    BucketRecord found =
        blobs.buckets().stream().filter(each -> each.getName().equals(name)).findAny().orElse(null);
    if (creates && found == null) {
      throw ErrorCode.PERMISSION_DENIED.exception("bucket '" + name + "' belongs to another user");
    }
    return new TargetBucket(blobs, name, found);
  }

  Blobs blobs() {
    return blobs;
  }

  String name() {
    return name;
  }

  /** Whether it had any version before this import. */
  boolean wasInUse() {
    return initial != null && initial.getObjectCount() + initial.getOldVersionCount() > 0;
  }

  synchronized Versioning versioning() {
    return versioning;
  }

  synchronized void setVersioning(Versioning wanted) {
    if (versioning != wanted) {
      blobs.updateBucket(UpdateBucket.newBuilder().setBucket(name).setVersioning(wanted).build());
      versioning = wanted;
    }
  }

  /** Lets S3 show the bucket, if this or an earlier import has created it. */
  void finish() {
    if (initial != null && initial.getIsUnfinished()) {
      blobs.updateBucket(UpdateBucket.newBuilder().setBucket(name).setFinishes(true).build());
    }
  }

  ObjectListing versions() {
    return initial == null ? ObjectListing.empty() : ObjectListing.versions(blobs, name, "");
  }

  /** The versions of one key, as {@link #take} returns them. */
  List<Manifest> versionsOf(String key) {
    return initial == null
        ? List.of()
        : take(ObjectListing.versions(blobs, name, key).inPagesOf(LOOKUP_PAGE), key);
  }

  /**
   * Consumes a key's versions. Returns a limited number, newest first and without their metadata.
   */
  static List<Manifest> take(ObjectListing listing, String key) {
    List<Manifest> versions = new ArrayList<>();
    while (listing.isAt(key)) {
      Manifest version = listing.next().getManifest();
      if (versions.size() <= SourceVersion.MAX_PER_KEY) {
        versions.add(version.toBuilder().clearMetadata().clearHeaders().clearContentType().build());
      }
    }
    return versions;
  }
}
