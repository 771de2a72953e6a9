package dev.trivet.s3import;

import dev.trivet.proto.blobs.ImportSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** A version or delete marker in the source's listing. Equal ids mean equal content. */
record SourceVersion(
    String key, ImportSource id, long sizeBytes, boolean isDeleteMarker, boolean isLatest) {
  /** Of a key that has more, only this many and one further version are kept, the newest first. */
  static final int MAX_PER_KEY = 20_000;

  /**
   * Sorts the versions of a key. Among equal times they keep the server's order, and only one moves
   * ahead as the latest: SeaweedFS calls every null version the latest.
   */
  static List<SourceVersion> newestFirst(Collection<SourceVersion> listed) {
    List<SourceVersion> versions = new ArrayList<>(listed);
    versions.sort(Comparator.comparingLong(version -> -version.id().getModifiedMillis()));
    for (int i = 0; i < versions.size(); i++) {
      if (versions.get(i).isLatest()) {
        versions.addFirst(versions.remove(i));
        break;
      }
    }
    return versions;
  }

  SourceVersion withEtag(String etag) {
    return new SourceVersion(
        key, id.toBuilder().setEtag(etag).build(), sizeBytes, isDeleteMarker, isLatest);
  }

  static List<ImportSource> ids(List<SourceVersion> versions) {
    return versions.stream().map(SourceVersion::id).toList();
  }
}
