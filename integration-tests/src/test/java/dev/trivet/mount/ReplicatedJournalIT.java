package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.frames.FrameConnection;
import dev.trivet.errors.ErrorCode;
import dev.trivet.files.MountState;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.queue.Futures;
import dev.trivet.frames.Frames;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.TestClients;
import dev.trivet.node.recovery.Recovery;
import dev.trivet.posix.Modes;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalOperations;
import dev.trivet.testing.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The mount's logic on three real nodes. Its journal never lingers out, so what was fsynced is only
 * with the holders until something seals the journal.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("system")
final class ReplicatedJournalIT {
  private static final Duration READY = Duration.ofMinutes(3);
  private static final int PROGRAMS = Math.max(8, Integer.getInteger("trivet.programs", 0) / 100);
  private static final int PAGE = 4096;

  @TempDir private static Path directory;
  private static LocalCluster cluster;
  private static TrivetClient client;

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = LocalCluster.at(directory, 3, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(READY);
    client = TestClients.connect(cluster.endpoints());
  }

  @AfterAll
  static void stopCluster() {
    client.close();
    cluster.close();
  }

  /** A file to which pages are appended and fsynced. */
  private static final class Log {
    private final TestMount mount;
    private final OpenFile file;
    private final ByteArrayOutputStream synced = new ByteArrayOutputStream();

    Log(TestMount mount, String name) {
      this.mount = mount;
      this.file = mount.create(name);
    }

    void append() {
      byte[] page = new byte[PAGE];
      new SplittableRandom(file.number() << 32 | synced.size()).nextBytes(page);
      mount.write(file, synced.size(), page);
      mount.state.files().sync(file);
      synced.writeBytes(page);
    }

    /** Goes on until several fsyncs have returned without a commit. */
    void appendToJournal() {
      often()
          .until(() -> {
            append();
            return mount.state.changes().uncommittedEntries() >= 5;
          });
    }

    byte[] content() {
      return synced.toByteArray();
    }
  }

  @Test
  void randomProgramsSurviveReplaysUnderTheMountAndACrash() {
    int replays = 0;
    for (long seed : Seeds.takeWithFixed(PROGRAMS)) {
      try {
        replays += runProgram("program-" + seed, new Random(new SplittableRandom(seed).nextLong()));
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    assertThat(replays).isGreaterThan(PROGRAMS);
  }

  /** Returns how often the leader had entries to replay. */
  private static int runProgram(String volume, Random random) {
    FileModel model = new FileModel();
    int replays = 0;
    var _ = client.volumes().create(volume, 0, false);
    MountState.Settings settings =
        TestMount.settings(random.nextBoolean() ? 2000 : 1 << 20, TestMount.NEVER);
    try (TestMount mount = TestMount.framed(client, volume, settings)) {
      Random losses = new Random(random.nextLong());
      mount.channel.losesResponse = () -> losses.nextInt(10) == 0;
      CrashProgram program = new CrashProgram(random, model, mount, false);
      for (int step = 0; step < 300; step++) {
        program.step();
        if (random.nextInt(3) == 0) {
          program.syncDirectory();
          if (random.nextInt(15) == 0) {
            replays += Long.signum(mount.state.changes().uncommittedEntries());
            var _ = attributes(volume, TestMount.ROOT);
          }
        }
      }
      mount.crash();
    }
    try (TestMount next = mount(volume)) {
      assertThat(model.allows(next)).as("a prefix that includes each fsync").isTrue();
    }
    return replays;
  }

  @Test
  void snapshotsClonesAndReadersWithoutAMountSeeEveryFsync() {
    try (TestMount mount = create("live")) {
      Log log = new Log(mount, "log");

      log.appendToJournal();
      assertThat(attributes("live", log.file.number()).getSizeBytes())
          .isEqualTo(log.content().length);
      log.appendToJournal();
      var _ = client.volumes().snapshots().create("one", List.of("live"));
      assertThat(stored("live@one", "log")).isEqualTo(log.content());
      log.appendToJournal();
      var _ = client.volumes().clone("live", "copy");
      assertThat(stored("copy", "log")).isEqualTo(log.content());
      log.appendToJournal();
      assertThat(stored("live@now", "log")).isEqualTo(log.content());

      mount.state.changes().drain();
      assertThat(mount.content("log")).isEqualTo(log.content());
    }
  }

  @Test
  void aReplayKeepsBirthTimesAndWhiteouts() {
    Map<String, Attributes> before;
    try (TestMount mount = create("whiteout")) {
      Log log = new Log(mount, "log");
      log.appendToJournal();
      mount.make(TestMount.ROOT, "a", Modes.REGULAR);
      Rename.Builder rename =
          Rename.newBuilder().setOldParent(TestMount.ROOT).setNewParent(TestMount.ROOT);
      rename.setOldName(TestMount.name("a")).setNewName(TestMount.name("b"));
      MakeNode.Builder whiteout = MakeNode.newBuilder().setMode(Modes.CHARACTER_DEVICE);
      whiteout.setParent(TestMount.ROOT).setName(rename.getOldName());
      mount.state.names().rename(rename.build(), whiteout.build());
      log.append();
      before = mount.tree().headMap("/log");
      mount.crash();
    }

    try (TestMount next = mount("whiteout")) {
      assertThat(next.tree()).containsAllEntriesOf(before).containsKeys("/a", "/b");
      assertThat(before.values()).allMatch(file -> file.getBirthTimeNanos() > 0);
    }
  }

  @Test
  void threadsThatSyncWhileTheSessionEndsLoseNothingThatWasAcknowledged() {
    try (TestMount mount = create("threads")) {
      List<Log> logs = IntStream.range(0, 8).mapToObj(i -> new Log(mount, "log" + i)).toList();
      logs.getFirst().appendToJournal();
      List<CompletableFuture<Void>> writers =
          logs.stream()
              .map(log ->
                  InProcessMounts.inBackground(() -> {
                    while (true) {
                      log.append();
                    }
                  }))
              .toList();
      await().until(() -> logs.stream().allMatch(log -> log.synced.size() > 100 * PAGE));

      mount.crash();

      for (int i = 0; i < logs.size(); i++) {
        CompletableFuture<Void> writer = writers.get(i);
        InProcessMounts.assertFails(ErrorCode.SESSION_EXPIRED, () -> Futures.join(writer));
        byte[] acknowledged = logs.get(i).content();
        assertThat(Arrays.copyOf(stored("threads", "log" + i), acknowledged.length))
            .isEqualTo(acknowledged);
      }
    }
  }

  @Test
  void twoHoldersAreEnoughAndOneOfThemRestoresTheEntriesAfterACrashOfAll() throws Exception {
    List<NodeProcess> nodes = cluster.nodes();
    try (TestMount mount = create("crash")) {
      Log log = new Log(mount, "log");
      log.appendToJournal();
      nodes.get(2).pause();
      mount.state.changes().drain();
      log.appendToJournal();
      mount.state.close();
      killAll();

      cluster.start(nodes.get(1));
      cluster.start(nodes.get(2));
      await().atMost(READY).until(nodes.get(2)::isReady);
      mount.crash();

      assertThat(stored("crash", "log")).isEqualTo(log.content());
    }
    cluster.start(nodes.get(0));
    cluster.awaitReady(READY);
  }

  @Test
  void anAppendIsRejectedUnlessItsSessionAndUserOwnTheJournal() throws IOException {
    try (InProcessNode node = new InProcessNode();
        TrivetClient root = TestClients.builder(node.endpoints()).user("root", "secret").connect();
        TrivetClient other =
            TestClients.builder(node.endpoints()).user("other", "secret").connect()) {
      root.access().addUser("root", "secret");
      root.access().addUser("other", "secret");
      root.access().grantRole("other", "volume-creator");
      root.access().grantRole("root", "root");
      root.access().enable();
      long volumeId = root.volumes().create("private", 0, false).getId();
      var _ = other.volumes().create("own", 0, false);
      try (TestMount mount = mount(root, "private");
          TestMount own = mount(other, "own");
          FrameConnection connection =
              Objects.requireNonNull(FrameClient.of(other.channel()))
                  .connect(node.endpoints().getFirst(), READY)) {
        Log log = new Log(mount, "log");
        log.appendToJournal();
        JournalOperations.Builder removal = JournalOperations.newBuilder();
        removal
            .addOperationsBuilder()
            .getUnlinkBuilder()
            .setParent(TestMount.ROOT)
            .setName(TestMount.name("log"));
        JournalAppend.Builder append =
            JournalAppend.newBuilder()
                .setVolumeId(volumeId)
                .setEpoch(1)
                .setFirst(mount.state.queue().lastSequence() + 1)
                .addEntries(removal.build().toByteString());

        for (TestMount named : List.of(mount, own)) {
          ByteBuffer frame =
              ByteBuffer.wrap(
                  append.setSessionId(named.session().calls().sessionId()).build().toByteArray());
          InProcessMounts.assertFails(
              ErrorCode.PERMISSION_DENIED,
              () -> connection.call(Frames.JOURNAL_APPEND, READY, frame));
          InProcessMounts.assertFails(
              ErrorCode.UNREADABLE_REQUEST,
              () ->
                  connection.call(Frames.JOURNAL_APPEND, READY, frame.slice(0, frame.limit() - 1)));
        }

        try (TestMount now = mount(root, "private@now")) {
          assertThat(now.content("log")).isEqualTo(log.content());
        }
      }
    }
  }

  @Test
  void aSecondMountSeesWhatTheOnlyMountOfASharedVolumeHasFsynced() throws IOException {
    try (InProcessNode node = new InProcessNode()) {
      for (boolean isLost : List.of(false, true)) {
        String volume = node.newSharedVolume(0);
        try (SharingMount first = new SharingMount(node, volume)) {
          await().until(first.shared::isAlone);
          long inode = first.create("log", true);
          byte[] page = InProcessMounts.bytes(PAGE);
          often()
              .until(() -> {
                page[0]++;
                first.write(inode, 0, page);
                first.run(files -> files.sync(inode));
                return first.shared.uncommittedBytes() >= 5 * PAGE;
              });
          if (isLost) {
            first.expire();
          }

          try (SharingMount second = new SharingMount(node, volume)) {
            assertThat(second.content("log")).isEqualTo(page);
            second.put("log", new byte[1]);
            assertThat((isLost ? second : first).content("log")).hasSize(1);
          }
        }
      }
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void aMembershipChangeGetsNewHoldersAndARecoveryReplaysTheSurvivorsEntries() throws Exception {
    byte[] acknowledged;
    try (TestMount mount = create("last")) {
      Log log = new Log(mount, "log");
      log.appendToJournal();
      var _ = client.cluster().remove(cluster.nodes().get(2).name(), /* force= */ true);
      // Of two holders, both have every acknowledged entry.
      log.appendToJournal();
      acknowledged = log.content();
      mount.session().fence();
      killAll();
    }

    NodeProcess survivor = cluster.nodes().getFirst();
    try (Recovery recovery = Recovery.prepare(survivor.directory(), 0)) {
      assertThat(recovery.report().getWarningsList())
          .anyMatch(each -> each.startsWith("volume last "));
      recovery.commit();
    }
    cluster.start(survivor);
    await().atMost(READY).until(survivor::isReady);

    try (TrivetClient recovered = TestClients.connect(List.of(survivor.endpoint()));
        TestMount mount = mount(recovered, "last")) {
      assertThat(mount.content("log")).isEqualTo(acknowledged);
      new Log(mount, "next").appendToJournal();
    }
  }

  private static void killAll() throws InterruptedException {
    for (NodeProcess node : cluster.nodes()) {
      node.kill();
    }
  }

  private static ConditionFactory often() {
    return await().pollInSameThread().pollInterval(Duration.ofMillis(1));
  }

  private static TestMount create(String volume) {
    return mount(client.volumes().create(volume, 0, false).getName());
  }

  private static TestMount mount(String volume) {
    return mount(client, volume);
  }

  private static TestMount mount(TrivetClient user, String volume) {
    return TestMount.framed(user, volume, TestMount.settings(1 << 20, TestMount.NEVER));
  }

  private static byte[] stored(String volume, String name) {
    try (TestMount mount = mount(volume)) {
      return mount.content(name);
    }
  }

  private static Attributes attributes(String volume, long inode) {
    return VolumesGrpc.newBlockingStub(client.channel())
        .getAttributes(GetAttributesRequest.newBuilder().setVolume(volume).setInode(inode).build())
        .getAttributes();
  }
}
