package dev.trivet.mount;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.queue.ChangeQueue;
import dev.trivet.files.queue.Futures;
import dev.trivet.local.TestClients;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.journal.ExtentTerms;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.log.Command;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.layout.Layout;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A log's fsyncs while another file is written back as extents, on real nodes in this process. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class FsyncBesideWritesTest {
  private static final String VOLUME = "database";
  private static final int PAGE = 8192;
  private static final int LOG_PAGES = 128;
  private static final int TABLE_PAGES = 8192;

  /** More than fits inline. */
  private static final int FEW_PAGES = 64;

  @Test
  void fewerThanOnePercentOfALogsFsyncsGoThroughRaftBesideCheckpoints() throws IOException {
    try (Database database = new Database(3, Duration.ofMillis(10))) {
      AtomicInteger fsyncs = new AtomicInteger();
      CompletableFuture<Void> checkpoints =
          InProcessMounts.inBackground(() -> {
            while (fsyncs.get() < 1000) {
              database.overwrite(TABLE_PAGES / 2);
              database.mount.state.files().sync(database.table);
            }
          });
      int throughRaft = 0;
      for (; !checkpoints.isDone(); fsyncs.incrementAndGet()) {
        throughRaft += database.commit() ? 0 : 1;
      }
      Futures.join(checkpoints);

      System.out.println(throughRaft + " of " + fsyncs + " fsyncs went through Raft");
      assertThat(100 * throughRaft)
          .as("%s of %s fsyncs", throughRaft, fsyncs)
          .isLessThan(fsyncs.get());
      database.assertSurvivesCrash();
    }
  }

  @Test
  void anExtentThatOnlyTheJournalNamesIsReplayedTwoHoursAfterACrash() throws IOException {
    try (Database database = new Database(1, TestMount.NEVER)) {
      database.journalAnExtent();
      database.mount.state.close();

      database.skip(Duration.ofHours(2));

      database.assertSurvivesCrash();
    }
  }

  @Tag("long")
  @Test
  void aBusyJournalIsReplacedAfterHalfAnHour() throws IOException {
    try (Database database = new Database(1, TestMount.NEVER)) {
      long epoch = database.epoch();
      int seconds = 0;
      // Each step is too short for the journal to count as idle.
      for (; database.epoch() == epoch && seconds < 3600; seconds += 5) {
        database.skip(Duration.ofSeconds(5));
        database.renew();
        var _ = database.commit();
        database.mount.state.changes().drain();
      }

      assertThat(seconds).isLessThan(3600);
      database.journalAnExtent();
      database.assertSurvivesCrash();
    }
  }

  @Test
  void anUploadThatOnlyTheJournalsTermsStillAllowMustExist() throws IOException {
    try (Database database = new Database(1, TestMount.NEVER)) {
      database.skip(Duration.ofMillis(1));
      database.mount.state.changes().drain();
      JournalRecord journal = database.read(Journals::unclosed).getFirst();
      ExtentTerms terms = journal.getExtentTerms();
      MutateRequest.Builder request =
          MutateRequest.newBuilder()
              .setSessionId(journal.getSessionId())
              .setUploadBeganMillis(terms.getOpenedMillis() - terms.getMaxUploadAgeMillis());
      request
          .getCheckpointBuilder()
          .setEpoch(journal.getEpoch())
          .setAfter(journal.getApplied())
          .setLast(journal.getApplied() + 1);
      request
          .addOperationsBuilder()
          .getWriteBuilder()
          .setInode(database.table.number())
          .addSlicesBuilder()
          .setLength(1)
          .getExtentBuilder()
          .setExtentId(new ExtentId(1, 1).toByteString());

      assertThatThrownBy(
              () -> VolumesGrpc.newBlockingStub(database.client.channel()).mutate(request.build()))
          .hasMessageContaining("no node stores extent");
    }
  }

  @Test
  void aFenceHasTheJournalReplayedUnderItsMountWhichThenUsesTheNewEpoch() throws IOException {
    try (Database database = new Database(3, TestMount.NEVER)) {
      database.journalAnExtent();
      Command.Builder create = Command.newBuilder();
      for (ApiNode node : database.cluster.nodes) {
        create
            .getLayoutBuilder()
            .getCreateBuilder()
            .addMembersBuilder()
            .setName(node.self.name())
            .setMemberId(node.self.id());
      }
      database.propose(create.build());

      await()
          .until(() -> {
            database.propose(
                Command.newBuilder()
                    .setLayout(LayoutCommand.newBuilder().setFenceEpoch(1))
                    .build());
            return database.read(rows -> requireNonNull(Layout.partitionIn(rows, 0)).isFenced());
          });

      assertThat(database.epoch()).isZero();
      database.mount.state.changes().drain();
      database.assertContent(database.mount);
      database.journalAnExtent();
      database.assertSurvivesCrash();
    }
  }

  /** A cluster, and a mount with a log, a table and an open journal. */
  private static final class Database implements AutoCloseable {
    final ApiCluster cluster;
    final TestMount mount;
    final OpenFile table;
    private final ApiNode node;
    private final TrivetClient client;
    private final OpenFile log;
    private final SplittableRandom random = new SplittableRandom(1);

    // The seed of each page's content; 0 if it was never written.
    private final int[] logSeeds = new int[LOG_PAGES];
    private final int[] tableSeeds = new int[TABLE_PAGES];
    private int commits;

    Database(int nodes, Duration linger) throws IOException {
      cluster = new ApiCluster(Collections.nCopies(nodes, TokenKind.SIMPLE));
      node = cluster.leader();
      propose(FeatureLevel.raiseTo(FeatureLevel.HIGHEST));
      client = TestClients.connect(List.of(cluster.endpoints().split(",", -1)));
      await().ignoreException(TrivetException.class).until(() -> client.volumes().list().isEmpty());
      var _ = client.volumes().create(VOLUME, 0, false);
      mount = TestMount.framed(client, VOLUME, TestMount.settings(1 << 20, linger));
      log = mount.create("log");
      table = mount.create("table");
      await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(this::commit);
    }

    /** Writes and fsyncs a page of the log. Returns false if that had to wait for Raft. */
    boolean commit() {
      commits++;
      logSeeds[commits % LOG_PAGES] = commits;
      mount.write(log, (long) (commits % LOG_PAGES) * PAGE, page(commits));
      Futures.join(log.flush());
      ChangeQueue queue = mount.state.queue();
      return log.sequence() <= queue.committedSequence() || queue.awaitDurable(log.sequence());
    }

    /** Writes back random pages of the table, in ascending order. */
    void overwrite(int pages) {
      for (int number : random.ints(0, TABLE_PAGES).distinct().limit(pages).sorted().toArray()) {
        tableSeeds[number] = random.nextInt(1, Integer.MAX_VALUE);
        mount.write(table, (long) number * PAGE, page(tableSeeds[number]));
      }
      Futures.join(table.flush());
    }

    /** Goes on until an entry with an extent is durable and not committed. */
    void journalAnExtent() {
      await()
          .pollInSameThread()
          .until(() -> {
            overwrite(FEW_PAGES);
            return commit() && mount.state.queue().committedSequence() < table.sequence();
          });
    }

    void assertSurvivesCrash() {
      mount.crash();
      try (TestMount next =
          TestMount.framed(client, VOLUME, TestMount.settings(1 << 20, TestMount.NEVER))) {
        assertContent(next);
      }
    }

    void assertContent(TestMount reader) {
      assertPages(reader.content("log"), logSeeds);
      assertPages(reader.content("table"), tableSeeds);
    }

    private static void assertPages(byte[] content, int[] seeds) {
      for (int number = 0; number < seeds.length; number++) {
        if (seeds[number] != 0) {
          assertThat(Arrays.copyOfRange(content, number * PAGE, (number + 1) * PAGE))
              .as("page %s", number)
              .isEqualTo(page(seeds[number]));
        }
      }
    }

    private static byte[] page(int seed) {
      byte[] page = new byte[PAGE];
      new SplittableRandom(seed).nextBytes(page);
      return page;
    }

    /** Of the unclosed journal; 0 if there is none. */
    long epoch() {
      return read(Journals::unclosed).stream()
          .mapToLong(JournalRecord::getEpoch)
          .findAny()
          .orElse(0);
    }

    void skip(Duration time) {
      node.replica.clock().catchUp(node.replica.clock().millis() + time.toMillis());
    }

    /** The mount does not notice skipped time. */
    void renew() {
      Command.Builder command = Command.newBuilder();
      command.getRenewSessionBuilder().setSessionId(mount.session().calls().sessionId());
      propose(command.build());
    }

    void propose(Command command) {
      assertThat(node.replica.propose(command).join().outcome().getRefusal().getMessage())
          .isEmpty();
    }

    <T> T read(Function<Rows, T> query) {
      try (ReadView view = node.store.view()) {
        return query.apply(view);
      }
    }

    @Override
    public void close() throws IOException {
      mount.close();
      client.close();
      cluster.close();
    }
  }
}
