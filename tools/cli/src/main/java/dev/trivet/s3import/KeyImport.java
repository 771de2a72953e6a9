package dev.trivet.s3import;

import static java.util.function.Predicate.not;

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

/**
 * Brings one key at a time up to date. Versions are appended oldest first, and a failure ends the
 * key's import, so that the next run continues in the right order. A version that was written in
 * Trivet is never replaced, superseded or deleted. The marker of a lifecycle rule is no such
 * version. Thread-safe.
 */
record KeyImport(
    SourceBucket source,
    ListingCheck check,
    TargetBucket target,
    ImportOptions options,
    ImportReport report) {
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

  /**
   * @param stored the key's versions in Trivet, newest first
   */
  void run(Inventory.Key listedKey, List<Manifest> stored) {
    String key = listedKey.name();
    try {
      List<SourceVersion> listed = check.agreed(listedKey);
      if (listed == null || needsConfirmation(listed, stored)) {
        listed = check.lookUp(listedKey);
      }
      try {
        synchronize(key, listed, stored);
      } catch (SourceObject.Changed e) {
        synchronize(key, check.afterChange(key, listed, e), target.versionsOf(key));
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

  /** An imported version counts as deleted only if a listing of its own key lacks it, too. */
  private boolean needsConfirmation(List<SourceVersion> listed, List<Manifest> stored) {
    return (source.hasVersions() || listed.isEmpty())
        && listed.size() <= SourceVersion.MAX_PER_KEY
        && !extra(listed, stored).isEmpty();
  }

  /** Both lists have the newest version first. Either may be empty. */
  private void synchronize(String key, List<SourceVersion> listed, List<Manifest> all)
      throws IOException {
    boolean isComplete = listed.size() <= SourceVersion.MAX_PER_KEY;
    if (!isComplete && !options.onlyCurrent()) {
      throw new IOException(
          "it has more than "
              + SourceVersion.MAX_PER_KEY
              + " versions; --current-only copies the latest");
    }
    // The cluster removes the marker of an expiry when the next version is imported.
    boolean isExpired = !all.isEmpty() && all.getFirst().getIsExpiryMarker();
    List<Manifest> stored = isExpired ? all.subList(1, all.size()) : all;
    boolean hasCopied =
        !listed.isEmpty()
            && copyMissing(options.onlyCurrent() ? listed.subList(0, 1) : listed, stored);
    boolean hasReplaced =
        hasCopied && !source.hasVersions() && target.versioning() != Versioning.ENABLED;
    List<Manifest> extra = isComplete && !hasReplaced ? extra(listed, stored) : List.of();
    remove(key, extra);
    if (isExpired && !hasCopied) {
      Set<Manifest> removed = options.deletes() ? Set.copyOf(extra) : Set.of();
      Manifest below = stored.stream().filter(not(removed::contains)).findFirst().orElse(null);
      boolean isObsolete =
          below == null
              ? !removed.isEmpty()
              : !listed.isEmpty() && below.getImportedFrom().equals(listed.getFirst().id());
      // If the source's rules expire this version as well, Trivet's copy of them does so again.
      if (isObsolete && proceeds("undo the expiry of", key)) {
        destroy(key, all.getFirst());
      }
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
        // Both sides have deleted the key.
        report.count(counts -> counts.setUnchanged(counts.getUnchanged() + wanted.size()));
        return false;
      }
      if (wanted.size() > 1
          || stored.getFirst().getSizeBytes() != wanted.getFirst().sizeBytes()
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
      report.count(counts ->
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
            target.blobs(),
            SourceObject.read(source, version, true),
            report,
            options.ignoresEtags())
        .into(target.name(), step);
  }

  /** Tags and locks change without a trace in the listing. A lock is never weakened here. */
  private boolean update(SourceVersion version, Manifest copy) throws IOException {
    if (options.isQuick() || version.isDeleteMarker()) {
      return false;
    }
    ObjectAttributes wanted = SourceObject.read(source, version, false).attributes(report::omit);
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

  /** The imported versions that the source no longer has. */
  private List<Manifest> extra(List<SourceVersion> listed, List<Manifest> stored) {
    if (stored.isEmpty()) {
      return stored;
    }
    Set<ImportSource> existing = Set.copyOf(SourceVersion.ids(listed));
    return stored.stream()
        .filter(version -> isFromSource(version) && !existing.contains(version.getImportedFrom()))
        .toList();
  }

  private void remove(String key, List<Manifest> extra) throws IOException {
    // Oldest first, so that no old version becomes current in between.
    for (Manifest version : extra.reversed()) {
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
    return version.getImportedFrom().getBucket().equals(source.name());
  }

  private String nameOf(String key) {
    return target.name() + "/" + key;
  }
}
