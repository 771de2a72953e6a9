package dev.trivet.chaos.workload.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.chaos.environment.VolumeOwner;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.chaos.workload.ledger.Ledger;
import dev.trivet.chaos.workload.ledger.Workload;
import dev.trivet.chaos.workload.ledger.WorkloadMount;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Clients commit transactions to a database on a volume. Each inserts a row and increments the
 * client's counter.
 *
 * <p>The check first kills the database and its mount. After recovery, every acknowledged row must
 * be there, the counters must add up to the rows, and the database's own checks must pass. The same
 * holds for a copy of the volume, with the rows that were acknowledged before it began.
 */
public final class DatabaseWorkload implements Workload, VolumeOwner {
  private static final int CLIENTS = 3;
  private static final int MAX_BODY_BYTES = 3000;
  private static final Duration PAUSE = Duration.ofMillis(20);

  /** Short enough for the mount to keep its journal open. */
  private static final Duration SLOW_PAUSE = Duration.ofMillis(400);

  /**
   * After this many rows of a client, most are short, so that a long run's database stays small.
   */
  private static final int LONG_ROWS = 1000;

  private static final int ONE_LONG_ROW_IN = 16;
  private static final int MAX_SHORT_BODY_BYTES = 50;

  /** Each fault waits for this many new commits, so that it hits a working database. */
  private static final int COMMITS_BEFORE_FAULT = 100;

  private static final Duration PROGRESS_LIMIT = Duration.ofMinutes(3);

  private final String name;
  private final Function<Database.Directories, Database> system;
  private final List<String> endpoints;
  private final Path logs;
  private final Path scratch;
  private final Database database;
  private final WorkloadMount mount;
  private final DatabaseServer server;
  private final Ledger ledger = new Ledger();
  private final List<Thread> clients = new ArrayList<>();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private volatile Duration pause = SLOW_PAUSE;
  private volatile boolean isStopping;

  /**
   * @param java a JVM up to its main class, for the mount
   * @param logs the directory for the logs of the database and its mount
   */
  public DatabaseWorkload(
      String name,
      Function<Database.Directories, Database> system,
      List<String> endpoints,
      List<String> java,
      Path logs)
      throws IOException, InterruptedException {
    this.name = name;
    this.system = system;
    this.endpoints = List.copyOf(endpoints);
    this.logs = logs;
    // The run's directory may be closed to the database's user, or too deep for a socket.
    this.scratch = Files.createTempDirectory("trivet-" + name);
    Files.setPosixFilePermissions(scratch, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path volume = scratch.resolve("volume");
    this.database =
        system.apply(new Database.Directories(volume.resolve("data"), scratch.resolve("sockets")));
    this.mount =
        new WorkloadMount(name, endpoints, java, volume, logs.resolve(name + "-mount.log"));
    this.server = new DatabaseServer(database, mount, logs.resolve(name + ".log"));
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public void start() throws InterruptedException {
    try {
      database.initialize();
      try (SqlSession session = server.connect()) {
        var _ =
            session.execute(
                "create table commits (name varchar(40) primary key, body text);"
                    + "create table counters (client int primary key, commits int);");
        for (int client = 0; client < CLIENTS; client++) {
          var _ = session.execute("insert into counters values (" + client + ", 0);");
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("failed to create the " + name + " database", e);
    }
    for (int client = 0; client < CLIENTS; client++) {
      int number = client;
      clients.add(Thread.ofPlatform().daemon().name(name + "-" + client).start(() -> run(number)));
    }
  }

  private void run(int client) {
    int sequence = 0;
    try {
      while (!isStopping) {
        try (SqlSession session = server.connect()) {
          while (!isStopping && commit(session, client, client + "-" + sequence++)) {
            Thread.sleep(pause);
          }
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException e) {
      failures.add("the database did not recover: " + e.getMessage());
    }
  }

  private boolean commit(SqlSession session, int client, String row) {
    String body = body(row);
    try {
      var _ =
          session.execute(
              ("begin; insert into commits values ('%s', '%s');"
                      + " update counters set commits = commits + 1 where client = %d; commit;")
                  .formatted(row, body, client));
      ledger.acknowledge(row, digest(body));
      return true;
    } catch (IOException _) {
      ledger.leaveOpen(row);
      return false;
    }
  }

  private static String body(String row) {
    Random random = new Random(row.hashCode());
    int sequence = Integer.parseInt(row.substring(row.indexOf('-') + 1));
    boolean isLong = sequence < LONG_ROWS || sequence % ONE_LONG_ROW_IN == 0;
    byte[] bytes = new byte[1 + random.nextInt(isLong ? MAX_BODY_BYTES : MAX_SHORT_BODY_BYTES)];
    random.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  private static String digest(String body) {
    return body.length() + ":" + Arrays.hashCode(body.getBytes(UTF_8));
  }

  @Override
  public void awaitProgress() throws InterruptedException {
    pause = PAUSE;
    int target = ledger.count() + COMMITS_BEFORE_FAULT;
    if (!Waiting.comes(PROGRESS_LIMIT, () -> ledger.count() >= target || !failures.isEmpty())) {
      failures.add("the database made no progress for " + PROGRESS_LIMIT.toSeconds() + " s");
    }
  }

  @Override
  public List<ProcessHandle> restartableMounts() {
    return List.of(mount.process());
  }

  @Override
  public List<VolumeOwner> volumeOwners() {
    return List.of(this);
  }

  @Override
  public String volume() {
    return mount.volume();
  }

  @Override
  public void slowDown() {
    pause = SLOW_PAUSE;
  }

  @Override
  public CopyCheck expectCopy() {
    Map<String, String> acknowledged = ledger.acknowledged();
    return copy -> {
      List<String> findings = checkCopy(copy, acknowledged);
      findings.forEach(finding -> failures.add("in the copy " + copy + ": " + finding));
      return "%s checked for %d commits: %d findings"
          .formatted(name, acknowledged.size(), findings.size());
    };
  }

  private List<String> checkCopy(String copy, Map<String, String> acknowledged)
      throws IOException, InterruptedException {
    Path directory = scratch.resolve("copy");
    Database copied =
        system.apply(
            new Database.Directories(directory.resolve("data"), scratch.resolve("copy-sockets")));
    WorkloadMount copyMount =
        WorkloadMount.of(copy, endpoints, directory, logs.resolve(copy + "-mount.log"));
    try (DatabaseServer copyServer =
        new DatabaseServer(copied, copyMount, logs.resolve(copy + ".log"))) {
      copied.adoptCopy();
      List<String> findings =
          recoverAndCheck(copied, copyServer, stored -> differencesOfCopy(acknowledged, stored));
      int code = copyMount.unmount();
      if (code != 0) {
        findings.add("its mount exited with code " + code);
      }
      return findings;
    }
  }

  /** A copy may also hold rows that were committed while it was made. */
  static List<String> differencesOfCopy(
      Map<String, String> acknowledged, Map<String, String> stored) {
    Ledger expected = new Ledger();
    acknowledged.forEach(expected::acknowledge);
    stored.keySet().forEach(expected::leaveOpen);
    return expected.differences(stored);
  }

  @Override
  public void stop() throws InterruptedException {
    awaitProgress();
    // The clients go on until the kill, so that it interrupts transactions too.
    isStopping = true;
    mount.process().destroyForcibly();
    for (Thread client : clients) {
      client.join();
    }
  }

  @Override
  public Ledger ledger() {
    return ledger;
  }

  @Override
  public List<String> check() {
    List<String> findings = new ArrayList<>(failures);
    findings.addAll(recoverAndCheck(database, server, ledger::differences));
    return findings;
  }

  /**
   * @param differences what is wrong with the stored rows, given as digests by name
   */
  private static List<String> recoverAndCheck(
      Database database,
      DatabaseServer server,
      Function<Map<String, String>, List<String>> differences) {
    List<String> findings = new ArrayList<>();
    try {
      server.restart();
      try (SqlSession session = server.connect()) {
        findings.addAll(checkRows(session, differences));
      }
      findings.addAll(database.checkOnline());
      server.shutDown();
      findings.addAll(database.checkOffline());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      findings.add("the check was interrupted");
    } catch (IOException e) {
      findings.add("the database cannot be read: " + e.getMessage());
    }
    return findings;
  }

  private static List<String> checkRows(
      SqlSession session, Function<Map<String, String>, List<String>> differences)
      throws IOException {
    Map<String, String> stored = new HashMap<>();
    for (String row : session.execute("select concat(name, ' ', body) from commits;")) {
      int space = row.indexOf(' ');
      stored.put(row.substring(0, space), digest(row.substring(space + 1)));
    }
    List<String> findings = new ArrayList<>(differences.apply(stored));
    String counted = session.execute("select sum(commits) from counters;").getFirst();
    if (!counted.equals(Integer.toString(stored.size()))) {
      findings.add(
          "the counters add up to " + counted + ", but there are " + stored.size() + " rows");
    }
    return findings;
  }

  @Override
  public void close() throws IOException {
    isStopping = true;
    clients.forEach(Thread::interrupt);
    server.close();
    try (Stream<Path> files = Files.walk(scratch)) {
      for (Path file : files.toList().reversed()) {
        Files.deleteIfExists(file);
      }
    }
  }
}
