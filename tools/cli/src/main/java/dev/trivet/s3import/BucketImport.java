package dev.trivet.s3import;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectLock;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.transfer.ObjectListing;
import java.io.IOException;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Imports the objects of one bucket by merging the source's {@link Inventory} with Trivet's
 * listing. One thread does that, and hands the keys to workers.
 */
public final class BucketImport {
  /** A key with more entries is copied by the merging thread, so that only one is in memory. */
  private static final int MANY_ENTRIES = 600;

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
      S3Source source,
      String bucket,
      TrivetClient client,
      ImportOptions options,
      ImportReport report) {
    try {
      if (!bucket.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,254}")) {
        throw new IOException("this is not the name of a bucket");
      }
      SettingsImport settings = new SettingsImport(source, bucket, options, report);
      Instant start = settings.connect();
      Versioning versioning = settings.versioning();
      ObjectLock lock = settings.objectLock();
      SourceBucket from =
          new SourceBucket(source, bucket, versioning != Versioning.UNVERSIONED, lock != null);
      TargetBucket target =
          TargetBucket.open(client, report.summary().getBucket(), !options.isDryRun());
      settings.copyBeforeObjects(target, lock);
      settings.reportUnsupported();
      // The rules of an earlier import must not expire again what the source keeps by now. In a new
      // bucket the rules come last, so that they expire no version before its successors arrive.
      boolean copiesRulesFirst = target.wasInUse();
      if (copiesRulesFirst) {
        settings.copyLifecycle(target);
      }
      try (Inventory inventory = new Inventory(from, options.pageSize(), report)) {
        ListingCheck check = new ListingCheck(from, inventory.take(), start);
        try (Workers workers = new Workers(options.parallel())) {
          new BucketImport(new KeyImport(from, check, target, options, report), workers)
              .merge(inventory.keys());
        }
        check.conclude(report);
      }
      if (from.hasVersions() && !options.isDryRun()) {
        target.setVersioning(versioning);
      }
      if (!copiesRulesFirst) {
        settings.copyLifecycle(target);
      }
      if (!options.isDryRun()) {
        target.finish();
      }
    } catch (IOException e) {
      report.fail("bucket " + bucket, e);
    } catch (TrivetException e) {
      if (!OF_ONE_BUCKET.contains(e.code())) {
        throw e;
      }
      report.fail("bucket " + bucket, e);
    }
  }

  private void merge(Iterator<Inventory.Key> listed) {
    while (listed.hasNext()) {
      Inventory.Key key = listed.next();
      while (stored.isBefore(key.name())) {
        submitUnlisted();
      }
      submit(key);
    }
    while (stored.hasNext()) {
      submitUnlisted();
    }
  }

  private void submitUnlisted() {
    submit(new Inventory.Key(stored.peek().getKey(), Map.of()));
  }

  private void submit(Inventory.Key key) {
    List<Manifest> copies = TargetBucket.take(stored, key.name());
    if (key.entries() + copies.size() > MANY_ENTRIES) {
      keys.run(key, copies);
    } else {
      workers.submit(() -> keys.run(key, copies));
    }
  }
}
