package dev.trivet.bench.mount;

import dev.trivet.errors.ErrorCode;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The workloads, in the order in which they run. */
public enum Row {
  SEQ_WRITE("seq-write", "MiB/s"),
  SEQ_READ("seq-read", "MiB/s"),
  RANDOM_READ("random-read-8k", "reads/s"),
  OVERWRITE_SYNC("overwrite-8k-sync", "syncs/s"),
  CREATE_SYNC_1("create-sync-1", "files/s"),
  CREATE_SYNC_8("create-sync-8", "files/s"),
  UNTAR("untar", "files/s"),
  LIST_TREE("ls-lR", "files/s"),
  READ_TREE("read-tree", "files/s"),
  REREAD("stat-read-cached", "files/s"),
  REMOVE_TREE("rm-rf", "files/s"),
  SQLITE("sqlite-wal", "commits/s"),
  PGBENCH("pgbench", "tps"),
  DIRECTORY_FILL("dir-fill", "files/s"),
  DIRECTORY_STAT("dir-stat", "files/s"),
  DIRECTORY_LIST("dir-list", "files/s"),
  DIRECTORY_CHURN("dir-create-remove", "files/s"),
  LOG_IDLE("log-idle", "commits/s"),
  LOG_COPY("log-copy", "MiB/s"),
  LOG_CHECKPOINT("log-checkpoint", "pages/s"),
  PGBENCH_LARGE("pgbench-large", "tps"),
  APPEND("append-100", "writes/s"),
  READ_NEW("open-read-new", "files/s"),
  STAT_NEW("stat-new", "files/s");

  /** The rows of an ordinary run. */
  public static final Set<Row> STANDARD =
      Collections.unmodifiableSet(
          EnumSet.complementOf(
              EnumSet.of(
                  DIRECTORY_FILL, DIRECTORY_STAT, DIRECTORY_LIST, DIRECTORY_CHURN, PGBENCH_LARGE)));

  /** The rows whose cost must not depend on the size of the file or directory. */
  public static final Set<Row> SCALING =
      Set.of(
          SEQ_WRITE,
          SEQ_READ,
          RANDOM_READ,
          OVERWRITE_SYNC,
          DIRECTORY_FILL,
          DIRECTORY_STAT,
          DIRECTORY_LIST,
          DIRECTORY_CHURN);

  private final String label;
  private final String unit;

  Row(String label, String unit) {
    this.label = label;
    this.unit = unit;
  }

  /**
   * The row with this label, in any case.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if there is none
   */
  public static Row parse(String label) {
    for (Row row : values()) {
      if (row.label.equalsIgnoreCase(label.strip())) {
        return row;
      }
    }
    throw ErrorCode.INVALID_ARGUMENT.exception(
        "'"
            + label
            + "' is not a row; choose from "
            + Stream.of(values()).map(Row::label).toList());
  }

  public String label() {
    return label;
  }

  public String unit() {
    return unit;
  }

  /** The row that creates the files that this one uses; null if it needs none. */
  @Nullable Row prerequisite() {
    return switch (this) {
      case SEQ_READ, RANDOM_READ, OVERWRITE_SYNC, LOG_CHECKPOINT -> SEQ_WRITE;
      case LIST_TREE, READ_TREE, REREAD, REMOVE_TREE -> UNTAR;
      case DIRECTORY_STAT, DIRECTORY_LIST, DIRECTORY_CHURN -> DIRECTORY_FILL;
      default -> null;
    };
  }

  /** Whether the row is meant to find nothing in the kernel's caches. */
  boolean isCold() {
    return switch (this) {
      case SEQ_READ,
          RANDOM_READ,
          LIST_TREE,
          READ_TREE,
          REMOVE_TREE,
          DIRECTORY_STAT,
          DIRECTORY_LIST ->
          true;
      default -> false;
    };
  }
}
