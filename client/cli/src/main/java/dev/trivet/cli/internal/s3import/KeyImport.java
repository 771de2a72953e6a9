package dev.trivet.cli.internal.s3import;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.DeletedObject;
import dev.trivet.proto.blobs.ImportSource;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.Retention;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.proto.blobs.UpdateObject;
import dev.trivet.proto.blobs.Versioning;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Brings one key at a time up to date. Versions are appended oldest first, and a failure ends the
 * key's import, so that the next run continues in the right order. A version that was written in
 * Trivet is never replaced, superseded or deleted. Thread-safe.
 */
record KeyImport(
    SourceListing source, TargetBucket target, ImportOptions options, ImportReport report) {
  /** Errors of one key. Any other would hit all that follow, and so ends the import. */
  private static final Set<ErrorCode> OF_ONE_KEY =
      Set.of(
          ErrorCode.INVALID_ARGUMENT,
          ErrorCode.INVALID_TAG,
          ErrorCode.INVALID_OBJECT_REQUEST,
          ErrorCode.INVALID_PART,
          ErrorCode.PRECONDITION_FAILED,
          ErrorCode.OBJECT_LOCKED,
          ErrorCode.OBJECT_NOT_FOUND,
          ErrorCode.VERSION_NOT_FOUND,
          ErrorCode.UPLOAD_NOT_FOUND,
          ErrorCode.UPLOAD_EXPIRED,
          ErrorCode.DATA_CORRUPT);

  /** Both lists have the newest version first. Either may be empty. */
  void run(String key, List<SourceVersion> listed, List<Manifest> stored) {
    try {
      if (listed.isEmpty()) {
        if (stored.stream().anyMatch(this::isFromSource) && source.lacks(key)) {
          removeExtra(key, listed, stored);
        }
        return;
      }
      boolean isComplete = listed.size() <= SourceListing.MAX_VERSIONS;
      if (!isComplete && !options.onlyCurrent()) {
        throw new IOException(
            "it has more than "
                + SourceListing.MAX_VERSIONS
                + " versions; --current-only copies the latest");
      }
      boolean hasCopied =
          copyMissing(options.onlyCurrent() ? listed.subList(0, 1) : listed, stored);
      boolean hasReplaced =
          hasCopied && !source.hasVersions() && target.versioning() != Versioning.ENABLED;
      if (isComplete && !hasReplaced) {
        removeExtra(key, listed, stored);
      }
    } catch (IOException e) {
      report.fail(nameOf(key), e);
    } catch (TrivetException e) {
      if (!OF_ONE_KEY.contains(e.code())) {
        throw e;
      }
      report.fail(nameOf(key), e);
    }
  }

  /**
   * Copies the versions that are newer than all imported ones, and returns whether there were any.
   */
  private boolean copyMissing(List<SourceVersion> wanted, List<Manifest> stored)
      throws IOException {
    Map<ImportSource, Manifest> imported = new HashMap<>();
    stored.forEach(version -> imported.putIfAbsent(version.getImportedFrom(), version));
    List<SourceVersion> missing =
        wanted.stream().takeWhile(version -> !imported.containsKey(version.id())).toList();
    if (!missing.isEmpty() && !stored.isEmpty() && !isFromSource(stored.getFirst())) {
      if (stored.getFirst().getIsDeleteMarker()
          && missing.stream().allMatch(SourceVersion::isDeleteMarker)) {
        // The same lifecycle rule runs on both servers, and each adds its own marker.
        report.count(counts -> counts.setUnchanged(counts.getUnchanged() + wanted.size()));
        return false;
      }
      if (wanted.size() > 1
          || !Manifests.etag(stored.getFirst()).equals(wanted.getFirst().id().getEtag())) {
        throw new IOException("Trivet has a version that this import did not write, and keeps it");
      }
      report.omit("the attributes of objects that Trivet already had with the same content");
      report.count(counts -> counts.setUnchanged(counts.getUnchanged() + 1));
      return false;
    }
    if (options.onlyCurrent() && stored.isEmpty() && wanted.getFirst().isDeleteMarker()) {
      return false;
    }
    long latest = stored.isEmpty() ? 0 : stored.getFirst().getVersion();
    for (SourceVersion version : missing.reversed()) {
      if (proceeds("copy", version.key())) {
        latest = copy(version, latest).getVersion();
      }
      report.count(
          counts ->
              counts
                  .setCopied(counts.getCopied() + 1)
                  .setCopiedBytes(counts.getCopiedBytes() + version.sizeBytes()));
    }
    for (SourceVersion version : wanted.subList(missing.size(), wanted.size())) {
      Manifest copy = imported.get(version.id());
      if (copy == null) {
        report.omit("old versions of keys that have a newer version in Trivet already");
      } else if (update(version, copy)) {
        report.count(counts -> counts.setUpdated(counts.getUpdated() + 1));
      } else {
        report.count(counts -> counts.setUnchanged(counts.getUnchanged() + 1));
      }
    }
    return !missing.isEmpty();
  }

  private Manifest copy(SourceVersion version, long followsVersion) throws IOException {
    if (source.hasVersions()) {
      // While versioning is suspended, each version would replace the one before.
      target.setVersioning(Versioning.ENABLED);
    }
    TransferStep.Builder step =
        TransferStep.newBuilder().setSource(version.id()).setFollowsVersion(followsVersion);
    if (version.isDeleteMarker()) {
      step.getDeleteMarkerBuilder().setBucket(target.name()).setKey(version.key());
      return target.blobs().transfers().apply(step.build()).getManifest();
    }
    return new ContentCopy(
            target.blobs(), SourceObject.read(source, version), report, options.ignoresEtags())
        .into(target.name(), step);
  }

  /** Tags and locks change without a trace in the listing. A lock is never weakened here. */
  private boolean update(SourceVersion version, Manifest copy) throws IOException {
    if (options.isQuick() || version.isDeleteMarker()) {
      return false;
    }
    ObjectAttributes wanted = SourceObject.read(source, version).attributes(report::omit);
    UpdateObject.Builder update = UpdateObject.newBuilder();
    if (!wanted.getTagsMap().equals(copy.getTagsMap())) {
      update.getTagsBuilder().putAllTags(wanted.getTagsMap());
    }
    Retention old = copy.getRetention();
    if (wanted.hasRetention()
        && !wanted.getRetention().equals(old)
        && wanted.getRetention().getUntilMillis() >= old.getUntilMillis()) {
      update.setRetention(wanted.getRetention()).setBypassGovernance(true);
    }
    if (wanted.getLegalHold() && !copy.getLegalHold()) {
      update.setLegalHold(true);
    }
    if (!update.hasTags() && !update.hasRetention() && !update.hasLegalHold()) {
      return false;
    }
    if (proceeds("update", version.key())) {
      update
          .getObjectBuilder()
          .setBucket(target.name())
          .setKey(version.key())
          .setVersionId(Manifests.versionId(copy));
      target.blobs().transfers().update(update.build());
    }
    return true;
  }

  private void removeExtra(String key, List<SourceVersion> listed, List<Manifest> stored)
      throws IOException {
    Set<ImportSource> existing = listed.stream().map(SourceVersion::id).collect(Collectors.toSet());
    // Oldest first, so that no old version becomes current in between.
    for (Manifest version : stored.reversed()) {
      if (!isFromSource(version) || existing.contains(version.getImportedFrom())) {
        continue;
      }
      if (!options.deletes()) {
        report.count(counts -> counts.setExtra(counts.getExtra() + 1));
        continue;
      }
      if (proceeds("delete", key)) {
        destroy(key, version);
      }
      report.count(counts -> counts.setDeleted(counts.getDeleted() + 1));
    }
  }

  private void destroy(String key, Manifest version) throws IOException {
    DeleteObjects.Builder request = DeleteObjects.newBuilder().setBucket(target.name());
    request
        .addObjectsBuilder()
        .setKey(key)
        .setVersionId(Manifests.versionId(version))
        .getConditionsBuilder()
        .setVersionIs(version.getVersion());
    DeletedObject result = target.blobs().deleteAll(request.build()).getFirst();
    if (!result.getErrorCode().isEmpty()) {
      throw new IOException("cannot delete it: " + result.getErrorMessage());
    }
  }

  /** In a dry run, reports the action instead. */
  private boolean proceeds(String action, String key) {
    if (options.isDryRun()) {
      report.note("would " + action + " " + nameOf(key));
    }
    return !options.isDryRun();
  }

  private boolean isFromSource(Manifest version) {
    return version.getImportedFrom().getBucket().equals(source.bucket());
  }

  private String nameOf(String key) {
    return target.name() + "/" + key;
  }
}
