package dev.trivet.state;

import com.google.protobuf.ByteString;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.state.entry.ExtentId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One bucket as plain lists: the versions of each key, newest first, and the open uploads. */
final class VersionModel {
  /**
   * An object's content.
   *
   * @param uploadId of the upload whose parts hold it, which copies share; empty for none
   */
  record Body(String etag, ByteString inline, List<Piece> pieces, String uploadId) {
    long size() {
      return inline.size() + pieces.stream().mapToLong(Piece::getLength).sum();
    }
  }

  /** A delete marker has no body. */
  record Version(String id, @Nullable Body body) {
    long size() {
      return body == null ? 0 : body.size();
    }
  }

  record OpenUpload(UploadName name, TreeMap<Integer, Part> parts) {
    long size() {
      return parts.values().stream().mapToLong(Part::getSizeBytes).sum();
    }
  }

  final TreeMap<String, List<Version>> keys = new TreeMap<>();
  final List<OpenUpload> uploads = new ArrayList<>();
  Versioning versioning = Versioning.UNVERSIONED;
  long quota;

  List<Version> versions(String key) {
    return keys.computeIfAbsent(key, _ -> new ArrayList<>());
  }

  @Nullable Body current(String key) {
    return versions(key).isEmpty() ? null : versions(key).getFirst().body();
  }

  @Nullable Version find(String key, String id) {
    return versions(key).stream().filter(each -> each.id().equals(id)).findFirst().orElse(null);
  }

  /** Returns the id that the version must have, given a new one. */
  String add(String key, String newId, @Nullable Body body) {
    String id = versioning == Versioning.ENABLED ? newId : "null";
    if (id.equals("null")) {
      remove(key, id);
    }
    versions(key).addFirst(new Version(id, body));
    return id;
  }

  void remove(String key, String id) {
    versions(key).removeIf(each -> each.id().equals(id));
  }

  /** The bytes that a new version of this key frees. */
  long replacedBytes(String key) {
    Version replaced = versioning == Versioning.ENABLED ? null : find(key, "null");
    return replaced == null ? 0 : replaced.size();
  }

  boolean exceedsQuota(long addedBytes) {
    return quota != 0 && addedBytes > 0 && usedBytes() + addedBytes > quota;
  }

  long usedBytes() {
    return keys.values().stream().flatMap(List::stream).mapToLong(Version::size).sum()
        + uploads.stream().mapToLong(OpenUpload::size).sum();
  }

  /** How often each extent must be referenced once unused parts are freed. */
  Map<ExtentId, Long> references() {
    List<Piece> pieces = new ArrayList<>();
    Set<String> counted = new HashSet<>();
    for (List<Version> versions : keys.values()) {
      for (Version version : versions) {
        Body body = version.body();
        if (body != null && (body.uploadId().isEmpty() || counted.add(body.uploadId()))) {
          pieces.addAll(body.pieces());
        }
      }
    }
    uploads.forEach(each -> each.parts().values().forEach(p -> pieces.addAll(p.getPiecesList())));
    Map<ExtentId, Long> references = new HashMap<>();
    pieces.forEach(
        piece -> references.merge(ExtentId.of(piece.getExtent().getId()), 1L, Long::sum));
    return references;
  }

  /** One line for each listed version. */
  List<Map.Entry<String, String>> listVersions(boolean onlyCurrent) {
    List<Map.Entry<String, String>> lines = new ArrayList<>();
    keys.forEach((key, versions) -> {
      for (int i = 0; i < versions.size(); i++) {
        Body body = versions.get(i).body();
        if (!onlyCurrent || (i == 0 && body != null)) {
          String etag = body == null ? "" : body.etag();
          lines.add(Map.entry(key, versions.get(i).id() + " " + etag + " " + (i == 0)));
        }
      }
    });
    return lines;
  }

  List<Map.Entry<String, String>> listUploads() {
    return uploads.stream()
        .map(each -> Map.entry(each.name().getKey(), each.name().getUploadId() + " " + each.size()))
        .sorted(Map.Entry.comparingByKey())
        .toList();
  }
}
