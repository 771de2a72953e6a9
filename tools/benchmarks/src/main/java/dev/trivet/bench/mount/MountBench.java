package dev.trivet.bench.mount;

import dev.trivet.bench.Programs;
import dev.trivet.bench.Rate;
import dev.trivet.bench.Stopwatch;
import dev.trivet.bench.Workspace;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.cli.MountBenchRow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/** Runs the rows in a new subdirectory, which it removes afterwards. */
public final class MountBench {
  private static final Path DROP_CACHES = Path.of("/proc/sys/vm/drop_caches");

  private final MountLoad load;
  private final Path largePath;
  private final LargeFile large;
  private final SmallFiles small;
  private final Databases databases;
  private final CommitLog log;
  private final Consumer<MountBenchRow> report;

  private MountBench(MountLoad load, Path root, Path scratch, Consumer<MountBenchRow> report) {
    this.load = load;
    this.largePath = root.resolve("large");
    Stopwatch stopwatch = new Stopwatch(load.pids());
    this.large = new LargeFile(largePath, stopwatch);
    this.small = new SmallFiles(root, scratch, stopwatch);
    this.databases = new Databases(root, scratch, stopwatch);
    this.log = new CommitLog(root.resolve("log"), stopwatch);
    this.report = report;
  }

  /**
   * Reports each row when it ends. A row that fails or cannot run is reported too, and the others
   * continue. Rows that the chosen ones depend on are added.
   *
   * @throws dev.trivet.errors.TrivetException LOCAL_IO if the directory cannot be used
   */
  public static void run(MountLoad load, Consumer<MountBenchRow> report)
      throws InterruptedException {
    if (load.dropsCaches() && !Files.isWritable(DROP_CACHES)) {
      throw ErrorCode.NOT_PERMITTED.exception(
          "--drop-caches needs root: cannot write " + DROP_CACHES);
    }
    try (Workspace root = Workspace.in(load.directory());
        Workspace scratch = Workspace.in(Path.of(System.getProperty("java.io.tmpdir")))) {
      MountBench bench = new MountBench(load, root.path(), scratch.path(), report);
      if (load.scales()) {
        bench.pass(load.fileMebibytes() / 10, load.files() / 10);
      }
      bench.pass(load.fileMebibytes(), load.files());
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot measure in " + load.directory() + ": " + e, e);
    }
  }

  private void pass(long mebibytes, int files) throws InterruptedException {
    Set<Row> rows = EnumSet.noneOf(Row.class);
    rows.addAll(load.rows());
    load.rows().stream().map(Row::prerequisite).filter(Objects::nonNull).forEach(rows::add);
    Set<Row> measured = EnumSet.noneOf(Row.class);
    for (Row row : rows) {
      MountBenchRow.Builder result =
          MountBenchRow.newBuilder()
              .setRow(row.label())
              .setUnit(row.unit())
              .setFileMebibytes(mebibytes)
              .setFiles(files);
      try {
        Row prerequisite = row.prerequisite();
        if (prerequisite != null && !measured.contains(prerequisite)) {
          throw new Programs.MissingException("needs the row " + prerequisite.label());
        }
        if (row.isCold()) {
          evict(row);
          result.setMayBeCached(!load.dropsCaches());
        }
        Rate rate = measure(row, mebibytes, files);
        result.setValue(rate.perSecond());
        if (!load.pids().isEmpty()) {
          result.setServerCpuUsPerOp(rate.cpuMicros());
        }
        if (rate.commits() != null) {
          result
              .setCommitP50Ms(rate.commits().p50Millis())
              .setCommitP99Ms(rate.commits().p99Millis());
        }
        measured.add(row);
      } catch (Programs.MissingException e) {
        result.setSkipped(String.valueOf(e.getMessage()));
      } catch (IOException | UncheckedIOException e) {
        result.setFailed(FileErrors.messageOf(e));
      }
      report.accept(result.build());
    }
  }

  private Rate measure(Row row, long mebibytes, int files)
      throws IOException, InterruptedException {
    return switch (row) {
      case SEQ_WRITE -> large.grow(mebibytes);
      case SEQ_READ -> large.readAll();
      case RANDOM_READ -> large.readPages(load.duration());
      case OVERWRITE_SYNC -> large.overwritePages(load.duration());
      case CREATE_SYNC_1 -> small.createSynced(load.duration(), 1);
      case CREATE_SYNC_8 -> small.createSynced(load.duration(), 8);
      case UNTAR -> small.untar(files);
      case LIST_TREE -> small.listTree();
      case READ_TREE -> small.readTree();
      case REREAD -> small.reread(load.duration());
      case REMOVE_TREE -> small.removeTree();
      case SQLITE -> databases.sqlite(load.duration());
      case PGBENCH -> databases.pgbench(load.duration().multipliedBy(3));
      case DIRECTORY_FILL -> small.fillDirectory(files);
      case DIRECTORY_STAT -> small.statFiles();
      case DIRECTORY_LIST -> small.listDirectory();
      case DIRECTORY_CHURN -> small.churnDirectory(load.duration());
      case LOG_IDLE -> log.alone(load.duration());
      case LOG_COPY -> log.beside(() -> large.copy(load.duration().multipliedBy(3), mebibytes));
      case LOG_CHECKPOINT -> log.beside(() -> large.checkpoint(load.duration().multipliedBy(3)));
      case PGBENCH_LARGE -> databases.largePgbench(load.duration().multipliedBy(12));
      case APPEND -> small.append(load.duration());
      case READ_NEW -> small.readNew(load.duration());
      case STAT_NEW -> small.statNew(load.duration());
    };
  }

  private void evict(Row row) throws IOException, InterruptedException {
    if (load.dropsCaches()) {
      Programs.run("sync");
      Files.writeString(DROP_CACHES, "3");
    } else if (row.prerequisite() == Row.SEQ_WRITE) {
      Programs.run("dd", "if=" + largePath, "iflag=nocache", "count=0");
    }
  }
}
