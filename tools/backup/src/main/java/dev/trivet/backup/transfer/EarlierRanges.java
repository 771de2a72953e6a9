package dev.trivet.backup.transfer;

import com.google.protobuf.ByteString;
import dev.trivet.backup.repository.Repository;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.ReadRowsRequest;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.repository.ChangeMark;
import dev.trivet.proto.repository.SavedRange;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The ranges of rows in a cluster's last backup, which the next one may take over. That their
 * content is still stored is for the caller to check. Thread-safe.
 */
public final class EarlierRanges {
  /** Their ids must fit into a request. */
  private static final int MAX_RANGES = 32_768;

  private final ChangeMark mark;

  /** By a range's id. */
  private final Map<ByteString, List<MetadataFile>> parts = new ConcurrentHashMap<>();

  private EarlierRanges(List<SectionIndex> sections) {
    mark =
        sections.stream()
            .filter(SectionIndex::hasMark)
            .map(SectionIndex::getMark)
            .findFirst()
            .orElse(ChangeMark.getDefaultInstance());
    for (SectionIndex section : sections) {
      for (SavedRange range : section.getRangesList()) {
        if (parts.size() < MAX_RANGES) {
          int first = range.getFirstPart();
          parts.put(range.getId(), section.getPartsList().subList(first, first + range.getParts()));
        }
      }
    }
  }

  /**
   * Has none if there is no such backup, or if it cannot be read. Needs the repository's lock.
   *
   * @param backups oldest first
   */
  public static EarlierRanges of(
      Repository repository, List<BackupSummary> backups, String clusterId) {
    try {
      for (BackupSummary backup : backups.reversed()) {
        if (backup.getClusterId().equals(clusterId)) {
          return new EarlierRanges(repository.openIndex(backup).headers());
        }
      }
    } catch (TrivetException e) {
      repository
          .progress()
          .note("all rows are read, because the last backup cannot be: " + e.getMessage());
    }
    return new EarlierRanges(List.of());
  }

  /** Asks a node for ranges, and offers these. */
  void offerIn(ReadRowsRequest.Builder request) {
    request.setWithRanges(true).setSince(mark).addAllKnownRanges(parts.keySet());
  }

  /** The parts of the index that hold a range. */
  public List<MetadataFile> partsOf(ByteString id) {
    List<MetadataFile> found = parts.get(id);
    if (found == null) {
      throw ErrorCode.INTERNAL.exception("a node left out rows that no earlier backup has");
    }
    return found;
  }

  /** The range is not offered again. */
  public void forget(ByteString id) {
    parts.remove(id);
  }
}
