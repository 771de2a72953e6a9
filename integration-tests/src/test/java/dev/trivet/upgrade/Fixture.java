package dev.trivet.upgrade;

import static org.awaitility.Awaitility.await;

import dev.trivet.chaos.environment.JournalCounters;
import dev.trivet.local.MountProcess;
import dev.trivet.local.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * The data directories, backup repositories and standbys that the releases wrote, holding {@link
 * SampleData}, {@link LevelTwoData}, and {@link LevelSixData} or {@link LevelSevenData}, from 0.5.0
 * on {@link LevelEightData}, and from 0.7.0 on {@link LevelTenData}. Every later version must open
 * them: never replace an archive to make a test pass.
 */
final class Fixture {
  static final String NODE = "n1";
  static final String STANDBY = "standby";

  /**
   * A data directory records its node's addresses, so these are fixed. The ports are outside the
   * ranges that other tests and the kernel assign.
   */
  static final NodeProcess.Addresses ADDRESSES =
      new NodeProcess.Addresses("127.0.0.1:19541", "127.0.0.1:19542", "127.0.0.1:19543");

  private static final NodeProcess.Addresses STANDBY_ADDRESSES =
      new NodeProcess.Addresses("127.0.0.1:19544", "127.0.0.1:19545", "127.0.0.1:19546");

  private static final String BACKUP_KEY = "the key of the sample repository";

  private Fixture() {}

  /** Unpacks a release's data directory below {@code directory}; the node is not started. */
  static Nodes unpack(Release release, Path directory) throws IOException {
    Nodes nodes = new Nodes(directory, Map.of(NODE, ADDRESSES));
    unzip(name("data", release), nodes.get(NODE).directory());
    return nodes;
  }

  /** Unpacks the data directory of a standby that holds the first backup of its repository. */
  static Nodes unpackStandby(Release release, Path directory) throws IOException {
    Nodes nodes = new Nodes(directory, Map.of(STANDBY, STANDBY_ADDRESSES));
    unzip(name("standby", release), nodes.get(STANDBY).directory());
    return nodes;
  }

  /** Unpacks a release's encrypted backup repository, and returns the options that open it. */
  static List<String> unpackRepository(Release release, Path directory) throws IOException {
    unzip(name("backup", release), directory.resolve("repository"));
    return repositoryOptions(directory);
  }

  /**
   * Creates the archives of a release. Arguments: a constant of {@link Release}, an empty directory
   * to work in, and the directory for the archives. On a busy machine, set TRIVET_TIMEOUT.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Release release = Release.valueOf(arguments[0]);
    Path directory = Path.of(arguments[1]);
    Path archives = Path.of(arguments[2]);
    Version version = Version.released(release, directory);
    try (Nodes nodes = new Nodes(directory, Map.of(NODE, ADDRESSES));
        Nodes standby = new Nodes(directory, Map.of(STANDBY, STANDBY_ADDRESSES))) {
      nodes.start(NODE, version);
      nodes.awaitReady();
      SampleData.write(nodes.endpoints());
      if (release != Release.V0_1) {
        LevelTwoData.write(nodes.endpoints());
      }
      switch (release) {
        case V0_1 -> nodes.stop(NODE);
        case V0_2 -> {
          backUp(version, directory);
          nodes.stop(NODE);
        }
        case V0_3 -> backUpAndCrash(nodes, version, directory);
        case V0_4 -> new LevelSevenFixture(nodes, version, directory).backUpAndCrash(standby);
        case V0_5, V0_6, V0_7 -> {
          LevelEightData.write(nodes.endpoints());
          if (release != Release.V0_5) {
            LevelEightData.reportEviction(nodes.endpoints());
          }
          if (release.compareTo(Release.V0_7) >= 0) {
            LevelTenData.write(nodes.endpoints());
          }
          try (SampleStack stack = new SampleStack(directory)) {
            new LevelSevenFixture(nodes, version, directory)
                .backUpAndCrash(standby, "--offsite", "--stacks-from", stack.deploy());
          }
        }
      }
      if (release.compareTo(Release.V0_4) >= 0) {
        pack(standby.get(STANDBY).directory(), archives.resolve(name("standby", release)));
      }
      pack(nodes.get(NODE).directory(), archives.resolve(name("data", release)));
      if (release != Release.V0_1) {
        pack(directory.resolve("repository"), archives.resolve(name("backup", release)));
      }
    }
  }

  /** Kills the node while the release's own mount has a journal open. Needs root. */
  private static void backUpAndCrash(Nodes nodes, Version version, Path directory)
      throws IOException, InterruptedException {
    LevelSixData.write(nodes.endpoints());
    // Otherwise the rows would be only in the Raft log, and a later version would write its own.
    nodes.restart(NODE, version);
    Path mountPoint = directory.resolve("mount");
    try (MountProcess mount = mount(version, LevelSixData.VOLUME, mountPoint)) {
      mount.awaitMounted();
      LevelSixData.writePages(mountPoint, LevelSixData.SAVED_FILE).close();
      backUp(version, directory);
      long appends = JournalCounters.at(ADDRESSES.client()).appends();
      // A backup keeps journals closed for a while.
      await()
          .atMost(Nodes.LIMIT)
          .until(() -> {
            LevelSixData.writePages(mountPoint, "probe").close();
            Files.delete(mountPoint.resolve("probe"));
            return JournalCounters.at(ADDRESSES.client()).appends() > appends;
          });
      var _ = LevelSixData.writePages(mountPoint, LevelSixData.OPEN_FILE);
      nodes.get(NODE).kill();
    }
  }

  static MountProcess mount(Version version, String volume, Path mountPoint) throws IOException {
    List<String> command =
        new ArrayList<>(List.of("env", "TRIVET_USER=root", "TRIVET_PASSWORD=root-password"));
    command.addAll(version.command());
    return MountProcess.start(
        command, List.of(ADDRESSES.client()), volume, mountPoint, Path.of(mountPoint + ".log"));
  }

  static void backUp(Version version, Path directory, String... options)
      throws IOException, InterruptedException {
    List<String> arguments =
        asRoot(List.of(ADDRESSES.client()), repositoryOptions(directory), "backup", "create");
    arguments.addAll(List.of(options));
    version.run(directory, arguments);
  }

  /** The arguments of a command that logs in as the root user of {@link SampleData}. */
  static List<String> asRoot(List<String> endpoints, List<String> options, String... command) {
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.addAll(List.of("--endpoints", endpoints.getFirst(), "--user", "root:root-password"));
    arguments.addAll(options);
    return arguments;
  }

  private static String name(String kind, Release release) {
    return kind + "-" + release.commit + ".zip";
  }

  static List<String> repositoryOptions(Path directory) throws IOException {
    Path key = Files.writeString(directory.resolve("repository.key"), BACKUP_KEY);
    return List.of(
        "--repo", directory.resolve("repository").toString(), "--repo-key-file", key.toString());
  }

  private static void unzip(String name, Path data) throws IOException {
    Files.createDirectories(data);
    try (ZipInputStream zip =
        new ZipInputStream(
            Objects.requireNonNull(Fixture.class.getResourceAsStream("/upgrade/" + name), name))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.isDirectory()) {
          Files.createDirectories(data.resolve(entry.getName()));
        } else {
          Files.copy(zip, data.resolve(entry.getName()));
        }
      }
    }
  }

  private static void pack(Path data, Path archive) throws IOException {
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(archive));
        Stream<Path> paths = Files.walk(data)) {
      for (Path path : paths.skip(1).sorted().toList()) {
        if (Files.isDirectory(path)) {
          zip.putNextEntry(new ZipEntry(data.relativize(path) + "/"));
        } else if (!path.getFileName().toString().startsWith("LOG")) {
          // RocksDB's diagnostics describe the machine.
          zip.putNextEntry(new ZipEntry(data.relativize(path).toString()));
          Files.copy(path, zip);
        }
      }
    }
  }
}
