package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.client.TrivetClient;
import dev.trivet.client.volumes.MountStates;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.local.Python;
import dev.trivet.local.TestClients;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What databases need from a volume when it is full and when its mount dies. One node suffices. */
@Timeout(value = 8, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("long")
final class DatabaseIoIT {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final int BLOCK_BYTES = 4096;
  private static final String POSTGRES = "/usr/lib/postgresql/15/bin/";

  @TempDir static Path directory;
  static LocalCluster cluster;
  static TrivetClient client;

  private record Exit(int code, String output) {}

  @BeforeAll
  static void start() throws Exception {
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    cluster = LocalCluster.at(directory.resolve("cluster"), 1, List.of());
    cluster.startAll();
    cluster.awaitReady(LIMIT);
    client = TrivetClient.builder(cluster.endpoints()).deadline(LIMIT).connect();
  }

  @AfterAll
  static void stop() {
    TestClients.close(client, cluster);
  }

  @Test
  void postgresRejectsAnInsertBeyondTheQuotaAndGoesOn() throws Exception {
    ForeignProgram.PSQL.require();
    client.volumes().create("small", 16 << 20, false);
    Path home = directory.resolve("postgres");
    Path tablespace = directory.resolve("small/tablespace");
    String data = "--pgdata=" + home.resolve("data");
    try (MountProcess mount = mount("small")) {
      mount.awaitMounted();
      succeed(run("install", "-d", "-o", "nobody", home.toString(), tablespace.toString()));
      succeed(postgres("initdb", "--no-sync", "--no-locale", "--auth=trust", data));
      try {
        succeed(
            postgres(
                "pg_ctl",
                data,
                "--log=" + home.resolve("log"),
                "--timeout=180",
                "--options=--listen_addresses= -k " + home,
                "start"));
        succeed(sql("CREATE TABLESPACE small LOCATION '" + tablespace + "'"));
        succeed(sql("CREATE TABLE t (a text) TABLESPACE small"));
        succeed(sql(insert(2_000)));

        Exit tooMuch = sql(insert(20_000));

        assertThat(tooMuch.output()).contains("ERROR", "could not extend file");
        succeed(sql("CHECKPOINT"));
        assertThat(sql("SELECT count(*) FROM t")).isEqualTo(new Exit(0, "2000"));
      } finally {
        postgres("pg_ctl", data, "--mode=immediate", "stop");
      }
    }
  }

  @Test
  void directAsynchronousWritesWithDsyncSurviveAKilledMount() throws Exception {
    Path fio = ForeignProgram.FIO.require();
    client.volumes().create("fio", 0, false);
    Path file = directory.resolve("fio/file");
    Process writer;
    try (MountProcess mount = mount("fio")) {
      mount.awaitMounted();
      succeed(run("truncate", "--size=1G", file.toString()));
      // Each block is filled with its offset, and the latency log lists the completed writes.
      writer =
          new ProcessBuilder(
                  fio.toString(),
                  "--name=dsync",
                  "--filename=" + file,
                  "--ioengine=libaio",
                  "--direct=1",
                  "--sync=dsync",
                  "--iodepth=8",
                  "--rw=randwrite",
                  "--bs=" + BLOCK_BYTES,
                  "--fallocate=none",
                  "--verify=pattern",
                  "--verify_pattern=%o",
                  "--do_verify=0",
                  "--verify_state_save=0",
                  "--write_lat_log=" + directory.resolve("done"),
                  "--log_offset=1")
              .redirectErrorStream(true)
              .redirectOutput(directory.resolve("fio.out").toFile())
              .start();
      await()
          .atMost(LIMIT)
          .until(() -> client.volumes().get("fio").getUsedBytes() >= 500 * BLOCK_BYTES);
    }
    assertThat(writer.waitFor()).as("fio's exit code after the mount was killed").isNotZero();
    List<Long> acknowledged =
        Files.readAllLines(directory.resolve("done_clat.1.log")).stream()
            .map(line -> Long.valueOf(line.split(", ", -1)[4]))
            .toList();
    await().atMost(LIMIT).until(() -> MountStates.isAnyLapsed(client.volumes().get("fio")));

    try (MountProcess mount = mount("fio")) {
      mount.awaitMounted();
      try (FileChannel channel = FileChannel.open(file)) {
        assertThat(acknowledged)
            .hasSizeGreaterThan(400)
            .allSatisfy(offset -> {
              ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES).order(ByteOrder.nativeOrder());
              assertThat(channel.read(block, offset)).isEqualTo(BLOCK_BYTES);
              assertThat(List.of(block.getLong(0), block.getLong(BLOCK_BYTES - 8)))
                  .containsOnly(offset);
            });
      }
    }
  }

  /** InnoDB syncs a checkpoint in its log before it syncs the pages that the checkpoint covers. */
  @Test
  void directWritesAreDurableBeforeALaterWriteToAnotherFile() throws Exception {
    client.volumes().create("ordered", 0, false);
    Path volume = directory.resolve("ordered");
    // One write that is sent inline and one that is uploaded. Their files stay open and unsynced.
    String program = Python.file("python/database_io/direct_writes.py");
    try (MountProcess mount = mount("ordered")) {
      mount.awaitMounted();
      succeed(run(Python.command(program, volume, mount.pid()).toArray(String[]::new)));
    }
    await().atMost(LIMIT).until(() -> MountStates.isAnyLapsed(client.volumes().get("ordered")));

    try (MountProcess mount = mount("ordered")) {
      mount.awaitMounted();
      assertThat(volume.resolve("log")).hasContent("checkpoint");
      assertThat(volume.resolve("small")).hasSize(16 << 10).hasContent("p".repeat(16 << 10));
      assertThat(volume.resolve("large")).hasSize(1 << 20).hasContent("p".repeat(1 << 20));
    }
  }

  /** Closing it kills the mount with SIGKILL. */
  private static MountProcess mount(String volume) throws IOException {
    return MountProcess.start(
        cluster, volume, directory.resolve(volume), directory.resolve("mount.log"));
  }

  private static String insert(int rows) {
    return "INSERT INTO t SELECT repeat('x', 1000) FROM generate_series(1, " + rows + ")";
  }

  private static Exit sql(String statement) throws Exception {
    return postgres(
        "psql",
        "-XAtq",
        "--host=" + directory.resolve("postgres"),
        "--command=" + statement,
        "postgres");
  }

  private static Exit postgres(String program, String... arguments) throws Exception {
    Stream<String> prefix =
        Stream.of(
            ForeignProgram.SETPRIV.require().toString(),
            "--reuid=nobody",
            "--regid=nogroup",
            "--clear-groups",
            POSTGRES + program);
    return run(Stream.concat(prefix, Stream.of(arguments)).toArray(String[]::new));
  }

  private static Exit run(String... command) throws Exception {
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    return new Exit(process.waitFor(), output);
  }

  private static void succeed(Exit exit) {
    assertThat(exit.code()).as(exit.output()).isZero();
  }
}
