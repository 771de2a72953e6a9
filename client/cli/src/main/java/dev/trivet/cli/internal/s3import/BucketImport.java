package dev.trivet.cli.internal.s3import;

import dev.trivet.cli.internal.transfer.ObjectListing;
import dev.trivet.cli.internal.transfer.Workers;
import dev.trivet.client.Blobs;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Versioning;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/**
 * Imports the objects of one bucket by merging the two listings. One thread lists, and hands the
 * keys to workers.
 */
public final class BucketImport {
  /** A key with more versions is copied by the listing thread, so that only one is in memory. */
  private static final int MANY_VERSIONS = 200;

  /** Errors after which other buckets can still be imported. */
  private static final Set<ErrorCode> OF_ONE_BUCKET =
      Set.of(
          ErrorCode.INVALID_BUCKET_NAME,
          ErrorCode.INVALID_BUCKET_STATE,
          ErrorCode.BUCKET_QUOTA_EXCEEDED,
          ErrorCode.PERMISSION_DENIED);

  private final KeyImport keys;
  private final Workers workers;
  private final ObjectListing stored;

  /** The greatest key that the source has listed; {@code stored} is positioned after it. */
  private String position = "";

  private BucketImport(KeyImport keys, Workers workers) {
    this.keys = keys;
    this.workers = workers;
    this.stored = keys.target().versions();
  }

  /**
   * Imports a bucket and its settings under the name that the report has. Failures go to the
   * report, unless the source or the cluster is unusable.
   */
  public static void run(
      S3Source source, String bucket, Blobs blobs, ImportOptions options, ImportReport report) {
    try {
      // The SDK would take some other names for the addresses of Amazon's services.
      if (!bucket.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,254}")) {
        throw new IOException("this is not the name of a bucket");
      }
      SettingsImport settings = new SettingsImport(source, bucket, options, report);
      Versioning versioning = settings.versioning();
      SourceListing listing =
          new SourceListing(source, bucket, versioning != Versioning.UNVERSIONED);
      TargetBucket target =
          TargetBucket.open(blobs, report.summary().getBucket(), !options.isDryRun());
      settings.copyBeforeObjects(target);
      settings.reportUnsupported();
      try (Workers workers = new Workers(options.parallel())) {
        new BucketImport(new KeyImport(listing, target, options, report), workers).merge();
      }
      if (listing.hasVersions() && !options.isDryRun()) {
        target.setVersioning(versioning);
      }
      settings.copyLifecycle(target);
    } catch (IOException e) {
      report.fail("bucket " + bucket, e);
    } catch (TrivetException e) {
      if (!OF_ONE_BUCKET.contains(e.code())) {
        throw e;
      }
      report.fail("bucket " + bucket, e);
    }
  }

  private void merge() throws IOException {
    keys.source().forEachKey(this::accept);
    while (stored.hasNext()) {
      submitUnlisted();
    }
  }

  private void accept(List<SourceVersion> versions) {
    String key = versions.getFirst().key();
    // Servers that list a file system do not always keep S3's order.
    if (ObjectListing.KEY_ORDER.compare(key, position) <= 0) {
      submit(key, versions, keys.target().versionsOf(key));
      return;
    }
    while (stored.isBefore(key)) {
      submitUnlisted();
    }
    position = key;
    submit(key, versions, TargetBucket.take(stored, key));
  }

  private void submitUnlisted() {
    String key = stored.peek().getKey();
    submit(key, List.of(), TargetBucket.take(stored, key));
  }

  private void submit(String key, List<SourceVersion> listed, List<Manifest> copies) {
    if (listed.size() + copies.size() > MANY_VERSIONS) {
      keys.run(key, listed, copies);
    } else {
      workers.submit(() -> keys.run(key, listed, copies));
    }
  }
}
