package dev.trivet.cli.objects;

import dev.trivet.cli.output.Output;
import dev.trivet.client.Blobs;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.DeletedObject;
import dev.trivet.proto.blobs.Deletion;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.ListedVersion;
import dev.trivet.proto.blobs.Listing;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.proto.cli.TransferSummary;
import dev.trivet.transfer.ObjectListing;
import dev.trivet.transfer.ResumableUpload;
import java.util.List;
import java.util.function.Function;

/** Deletes what a bucket holds under a key prefix, a batch at a time. Not thread-safe. */
public final class PrefixRemoval {
  /** Keeps a request with the longest keys well below a node's limit. */
  private static final int BATCH = 250;

  private final Blobs blobs;
  private final Output output;
  private final BlobAddress place;
  private final boolean isDryRun;
  private final TransferSummary.Builder summary = TransferSummary.newBuilder();

  public PrefixRemoval(Blobs blobs, Output output, BlobAddress place, boolean isDryRun) {
    this.blobs = blobs;
    this.output = output;
    this.place = place;
    this.isDryRun = isDryRun;
  }

  /** In a bucket with versioning, this adds delete markers. */
  public void deleteCurrent() {
    delete(ObjectListing.current(blobs, place.bucket(), place.key()), _ -> "");
  }

  /** Locked versions stay, and count as failed. */
  public void destroyVersions() {
    delete(ObjectListing.versions(blobs, place.bucket(), place.key()), Manifests::versionId);
  }

  public void abortUploads() {
    ListRequest.Builder request =
        ListRequest.newBuilder().setBucket(place.bucket()).setPrefix(place.key());
    Listing page;
    do {
      page = blobs.uploads().list(request.build());
      page.getUploadsList().forEach(this::abort);
      request.setAfterKey(page.getNextKey()).setAfterId(page.getNextId());
    } while (page.getMore());
  }

  public TransferSummary summary() {
    return summary.build();
  }

  private void abort(Upload upload) {
    try {
      if (!isDryRun) {
        blobs.uploads().abort(ResumableUpload.name(place.bucket(), upload));
      }
      deleted(upload.getKey() + " (upload " + upload.getUploadId() + ")");
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.UPLOAD_NOT_FOUND) {
        throw e;
      }
    }
  }

  private void delete(ObjectListing objects, Function<Manifest, String> versionId) {
    while (objects.hasNext()) {
      DeleteObjects.Builder batch = DeleteObjects.newBuilder().setBucket(place.bucket());
      while (objects.hasNext() && batch.getObjectsCount() < BATCH) {
        ListedVersion object = objects.next();
        batch
            .addObjectsBuilder()
            .setKey(object.getKey())
            .setVersionId(versionId.apply(object.getManifest()));
      }
      List<DeletedObject> results = isDryRun ? List.of() : blobs.deleteAll(batch.build());
      for (int i = 0; i < batch.getObjectsCount(); i++) {
        Deletion deletion = batch.getObjects(i);
        String name =
            deletion.getKey()
                + (deletion.getVersionId().isEmpty()
                    ? ""
                    : " (version " + deletion.getVersionId() + ")");
        if (isDryRun || results.get(i).getErrorCode().isEmpty()) {
          deleted(name);
        } else {
          summary.setFailed(summary.getFailed() + 1);
          output.hint("failed " + name + ": " + results.get(i).getErrorMessage());
        }
      }
    }
  }

  private void deleted(String name) {
    summary.setDeleted(summary.getDeleted() + 1);
    if (isDryRun && !output.isJson()) {
      output.line(output.isValue() ? name : "would delete " + name);
    }
  }
}
