package dev.trivet.chaos.workload.database;

import dev.trivet.chaos.environment.Waiting;
import dev.trivet.chaos.workload.ledger.WorkloadMount;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A database server and its mount, restarted together as an orchestrator would. Thread-safe. */
final class DatabaseServer implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final Duration RETRY_DELAY = Duration.ofMillis(300);
  private static final Pattern SERVER_ERROR = Pattern.compile("\\[ERROR]|] (FATAL|PANIC):");
  private static final int QUOTED_ERRORS = 8;

  private final Database database;
  private final WorkloadMount mount;
  private final Path log;
  private volatile @Nullable Process server;

  DatabaseServer(Database database, WorkloadMount mount, Path log) {
    this.database = database;
    this.mount = mount;
    this.log = log;
  }

  /** Connects, after restarting the server and its mount if either has died. */
  synchronized SqlSession connect() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + LIMIT.toNanos();
    while (true) {
      Process current = server;
      if (current == null || !current.isAlive() || !mount.process().isAlive()) {
        restart();
      }
      SqlSession session = new SqlSession(database, log);
      try {
        var _ = session.execute("");
        return session;
      } catch (IOException e) {
        session.close();
        if (System.nanoTime() - deadline > 0) {
          throw new IOException("the database does not accept connections: " + lastErrors(), e);
        }
        Thread.sleep(RETRY_DELAY);
      }
    }
  }

  /** Quotes the log, because a test deletes it with its directory. */
  private String lastErrors() throws IOException {
    List<String> errors =
        Files.readAllLines(log, StandardCharsets.ISO_8859_1).stream()
            .filter(SERVER_ERROR.asPredicate())
            .toList();
    return errors.subList(Math.max(0, errors.size() - QUOTED_ERRORS), errors.size())
        + "; see "
        + log;
  }

  /** Kills the server and the mount, so that it recovers from what the cluster has stored. */
  synchronized void restart() throws IOException, InterruptedException {
    if (server != null) {
      List<ProcessHandle> killed = kill();
      mount.killAndRemount();
      Waiting.until("the database exits", LIMIT, () -> !killed.getFirst().isAlive());
    }
    server =
        new ProcessBuilder(database.server())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
  }

  synchronized void shutDown() throws IOException, InterruptedException {
    Process current = server;
    if (current != null) {
      current.destroy();
      if (!current.waitFor(LIMIT)) {
        throw new IOException("the database does not shut down: see " + log);
      }
    }
  }

  /** Returns the killed processes, the server first. */
  private List<ProcessHandle> kill() {
    Process current = server;
    if (current == null) {
      return List.of();
    }
    List<ProcessHandle> all =
        Stream.concat(Stream.of(current.toHandle()), current.descendants()).toList();
    all.forEach(ProcessHandle::destroyForcibly);
    return all;
  }

  @Override
  public void close() throws IOException {
    var _ = kill();
    mount.close();
  }
}
