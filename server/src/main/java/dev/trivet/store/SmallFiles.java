package dev.trivet.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.rocksdb.LiveFileMetaData;

/**
 * Selects the small table files that should be merged.
 *
 * <p>Each checkpoint flushes the memtables into new files. Rows that sort after all others, such as
 * new revisions and ascending names, overlap no older file. RocksDB has nothing to merge them with
 * and keeps such a file forever, however small it is. A checkpoint links every file, so each would
 * take longer than the one before.
 */
final class SmallFiles {
  /** The number of adjacent files of one size class that makes a merge worthwhile. */
  private static final int NEIGHBOURS = 8;

  /** The maximum for one merge, because closing the database waits for it. */
  private static final int MAX_NEIGHBOURS = 32;

  /**
   * Size classes. Smaller files are first merged among themselves, so that a row is rewritten once
   * per class and not whenever a file is added next to it. The files that a busy node flushes from
   * a full memtable exceed all classes, even when compressed to an eighth; merging those too cost a
   * twelfth of its CPU time.
   */
  private static final long[] SIZES = {64 << 10, 512 << 10, 1 << 20};

  private SmallFiles() {}

  /**
   * A file of a sorted level, in which no two files overlap.
   *
   * @param name as RocksDB calls it
   * @param level 1 or more
   * @param isBusy whether it is being merged
   */
  record TableFile(String name, int level, long bytes, boolean isBusy) {
    static TableFile of(LiveFileMetaData file) {
      return new TableFile(file.fileName(), file.level(), file.size(), file.beingCompacted());
    }
  }

  /** Files of one level, each next to the one before it. */
  record Group(int level, List<String> names) {
    Group {
      names = List.copyOf(names);
    }
  }

  /**
   * Returns the disjoint groups of files to merge in a table.
   *
   * @param files in the order of their keys
   */
  static List<Group> in(List<TableFile> files) {
    Map<Integer, List<TableFile>> levels =
        files.stream().collect(Collectors.groupingBy(TableFile::level));
    List<Group> groups = new ArrayList<>();
    levels.forEach((level, all) -> groups.addAll(inLevel(level, all)));
    return groups;
  }

  private static List<Group> inLevel(int level, List<TableFile> files) {
    int enough = 0;
    for (long size : SIZES) {
      // This many files of smaller classes may be among them.
      enough += NEIGHBOURS;
      List<Group> groups = new ArrayList<>();
      List<String> neighbours = new ArrayList<>();
      for (TableFile file : files) {
        boolean isSmall = file.bytes() < size && !file.isBusy();
        if (!isSmall || neighbours.size() == MAX_NEIGHBOURS) {
          close(level, neighbours, enough, groups);
        }
        if (isSmall) {
          neighbours.add(file.name());
        }
      }
      close(level, neighbours, enough, groups);
      if (!groups.isEmpty()) {
        return List.copyOf(groups);
      }
    }
    return List.of();
  }

  private static void close(int level, List<String> neighbours, int enough, List<Group> groups) {
    if (neighbours.size() >= enough) {
      groups.add(new Group(level, neighbours));
    }
    neighbours.clear();
  }
}
