package dev.trivet.upgrade;

import static dev.trivet.upgrade.LevelSevenData.MOUNTS;
import static org.awaitility.Awaitility.await;

import com.google.common.io.Closer;
import dev.trivet.chaos.environment.JournalCounters;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.MountProcess;
import dev.trivet.upgrade.LevelSevenData.Stage;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/** Takes a release through the stages of {@link LevelSevenData}, for {@link Fixture}. */
final class LevelSevenFixture {
  private static final int SMALL_WRITE_BYTES = 1_000;
  private static final int SMALL_WRITES = 10;

  private final Nodes nodes;
  private final Version version;
  private final Path directory;

  /** The open file of each mount. */
  private final Map<String, FileChannel> files = new LinkedHashMap<>();

  LevelSevenFixture(Nodes nodes, Version version, Path directory) {
    this.nodes = nodes;
    this.version = version;
    this.directory = directory;
  }

  /**
   * Makes two backups, lets a new standby follow the first, and kills the node while both mounts
   * have a journal open. Needs root.
   */
  void backUpAndCrash(Nodes standby, String... backupOptions)
      throws IOException, InterruptedException {
    LevelSevenData.write(nodes.endpoints());
    try (Closer mounts = Closer.create()) {
      for (String name : MOUNTS) {
        MountProcess mount = Fixture.mount(version, LevelSevenData.VOLUME, directory.resolve(name));
        mounts.register(mount::close);
        mount.awaitMounted();
      }
      for (String name : MOUNTS) {
        Files.createDirectory(directory.resolve(name).resolve(name));
        files.put(name, LevelSevenData.open(directory.resolve(name), name));
      }
      writeAll(0, Stage.FIRST_BACKUP.fileBytes);
      Fixture.backUp(version, directory, backupOptions);
      follow(standby);

      LevelSevenData.change(nodes.endpoints());
      writeAll(Stage.FIRST_BACKUP.fileBytes, Stage.LAST_BACKUP.fileBytes);
      Fixture.backUp(version, directory, backupOptions);
      // Otherwise the rows would be only in the Raft log, and a later version would write its own.
      nodes.restart(Fixture.NODE, version);

      await().atMost(Nodes.LIMIT).until(this::bothUseTheirJournals);
      // The first write is large enough for an extent of its own.
      int end = Stage.CRASH.fileBytes - SMALL_WRITES * SMALL_WRITE_BYTES;
      writeAll(Stage.LAST_BACKUP.fileBytes, end);
      for (; end < Stage.CRASH.fileBytes; end += SMALL_WRITE_BYTES) {
        writeAll(end, end + SMALL_WRITE_BYTES);
      }
      nodes.get(Fixture.NODE).kill();
    }
  }

  private void follow(Nodes standby) throws IOException, InterruptedException {
    standby.start(Fixture.STANDBY, version);
    standby.awaitReady();
    try (TrivetClient root = SampleData.root(standby.endpoints())) {
      root.access().addUser("root", "root-password");
      root.access().grantRole("root", "root");
      root.access().enable();
    }
    version.run(
        directory,
        Fixture.asRoot(
            standby.endpoints(),
            Fixture.repositoryOptions(directory),
            "standby",
            "follow",
            "--once"));
    standby.stop(Fixture.STANDBY);
  }

  private void writeAll(int from, int to) throws IOException {
    for (Map.Entry<String, FileChannel> file : files.entrySet()) {
      LevelSevenData.writeRange(file.getValue(), file.getKey(), from, to);
    }
  }

  /** Rewrites the start of each file. A journal opens after several fsyncs in quick succession. */
  private boolean bothUseTheirJournals() throws IOException {
    String endpoint = nodes.endpoints().getFirst();
    boolean isUsed = true;
    for (Map.Entry<String, FileChannel> file : files.entrySet()) {
      long appends = JournalCounters.at(endpoint).appends();
      LevelSevenData.writeRange(file.getValue(), file.getKey(), 0, SMALL_WRITE_BYTES);
      isUsed &= JournalCounters.at(endpoint).appends() > appends;
    }
    return isUsed;
  }
}
