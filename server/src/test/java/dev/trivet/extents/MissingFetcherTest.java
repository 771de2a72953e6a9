package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Directories;
import dev.trivet.store.Table;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("system")
final class MissingFetcherTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final byte[] PAYLOAD = Bytes.random(new Random(1), 700_000);

  @TempDir static Path folder;
  private static ThreeNodes nodes;

  @BeforeAll
  static void startThree() throws IOException {
    nodes = new ThreeNodes(folder);
  }

  @AfterAll
  static void stopAll() {
    nodes.close();
  }

  @BeforeEach
  void startThoseThatWereStopped() throws IOException {
    nodes.startAll();
  }

  /** A writer may reference only its beginning. */
  @ParameterizedTest
  @ValueSource(ints = {700_000, 100_000})
  void aNodeThatMissedAnExtentFetchesAllOfItHoweverMuchIsNamed(int named) throws IOException {
    nodes.stop(2);
    Extent extent = upload();
    nodes.start(2);
    ExtentNode late = nodes.node(2);
    late.fetcher.start();
    await().atMost(PATIENCE).until(late.fetcher::isReconciled);

    nodes.commit(extent.toBuilder().setSizeBytes(named).build(), 1000);
    ExtentId id = ExtentId.of(extent.getId());
    await().atMost(PATIENCE).until(() -> late.local.isHere(id));

    assertThat(Bytes.read(late.local, id, 0, PAYLOAD.length)).isEqualTo(PAYLOAD);
    await().atMost(PATIENCE).until(() -> late.extents.missingCount() == 0);
  }

  @Test
  void aDownloadThroughANodeThatLacksItsCopyKeepsADeletedExtent() throws IOException {
    Extent extent = upload();
    ExtentId id = ExtentId.of(extent.getId());
    ExtentNode holder = nodes.node(0);
    holder.awaitOthers();

    try (ExtentStorage.Hold _ = nodes.node(2).extents.hold(List.of(id))) {
      await()
          .untilAsserted(
              () -> assertThat(holder.placement.heldElsewhere(List.of(id))).containsExactly(id));
    }

    assertThat(holder.placement.heldElsewhere(List.of(id))).isEmpty();
  }

  @Test
  void aNewDiskIsFilledWithAllThatTheStateNames() throws IOException {
    Extent first = upload();
    Extent second = upload();
    nodes.commit(first, 1000);
    nodes.commit(second, 1000);
    await()
        .atMost(PATIENCE)
        .until(() -> nodes.copies(id(first)) == 3 && nodes.copies(id(second)) == 3);
    Path extents = nodes.node(2).folder("extents");
    nodes.stop(2);
    Directories.deleteTree(extents);
    nodes.start(2);
    ExtentNode fresh = nodes.node(2);
    assertThat(fresh.local.ids(null, 1)).isEmpty();

    fresh.fetcher.start();

    await()
        .atMost(PATIENCE)
        .until(() -> fresh.local.isHere(id(first)) && fresh.local.isHere(id(second)));
    await().atMost(PATIENCE).until(() -> fresh.extents.missingCount() == 0);
    assertThat(Bytes.read(fresh.local, id(second), 0, PAYLOAD.length)).isEqualTo(PAYLOAD);
  }

  @Test
  void aDamagedCopyIsHealed() throws IOException {
    restartAll();
    Extent extent = upload();
    nodes.commit(extent, 1000);
    await().atMost(PATIENCE).until(() -> nodes.copies(id(extent)) == 3);
    ExtentNode node = nodes.node(0);
    node.fetcher.start();
    // Otherwise the look at the start would find it.
    await().atMost(PATIENCE).until(node.fetcher::isReconciled);
    Bytes.flip(node.file(id(extent)), 1000);

    Bytes.Collected collected = new Bytes.Collected();
    node.extents.read(id(extent), 0, 100, collected);
    await().atMost(PATIENCE).until(() -> node.fetcher.fetchedCount() == 1);

    assertThat(collected.bytes()).isEqualTo(Arrays.copyOf(PAYLOAD, 100));
    assertThat(Bytes.read(node.local, id(extent), 0, PAYLOAD.length)).isEqualTo(PAYLOAD);
    assertThat(node.local.damagedCount()).isZero();
  }

  @Test
  void anUnavailableExtentIsFetchedWhenAHolderReturns() throws IOException {
    nodes.stop(2);
    Extent extent = upload();
    nodes.start(2);
    ExtentNode late = nodes.node(2);
    nodes.commit(extent, 1000);
    nodes.stop(0);
    nodes.stop(1);
    late.fetcher.start();
    await().atMost(PATIENCE).until(() -> late.fetcher.failedCount() > 0);
    assertThat(late.extents.missingCount()).isPositive();

    nodes.start(1);

    await().atMost(PATIENCE).until(() -> late.local.isHere(id(extent)));
  }

  /** Else the memory of failures would fill for good, and new ones would be tried each round. */
  @Test
  void thePauseOfAnExtentThatWasDeletedIsForgotten() throws IOException {
    restartAll();
    Extent extent = upload();
    nodes.commit(extent, 1000);
    await().atMost(PATIENCE).until(() -> nodes.copies(id(extent)) == 3);
    nodes.running().forEach(node -> node.local.delete(id(extent)));
    ExtentNode node = nodes.node(0);
    AtomicLong nanos = new AtomicLong();
    try (MissingFetcher fetcher = new MissingFetcher(node.local, node.placement, nanos::get)) {
      fetcher.start();
      await().atMost(PATIENCE).until(() -> fetcher.pauseCount() > 0);

      nodes.delete(id(extent), 2000);
      nanos.set(Duration.ofMinutes(2).toNanos());

      await().atMost(PATIENCE).until(() -> fetcher.pauseCount() == 0);
    }
  }

  @Test
  void whatNothingRefersToAnyMoreIsNotFetched() throws IOException {
    nodes.stop(2);
    Extent extent = upload();
    nodes.start(2);
    ExtentNode late = nodes.node(2);
    nodes.commit(extent, 1000);
    nodes.delete(id(extent), 2000);
    // As a reader would that found damage at the moment of the release.
    late.store.putLocal(Table.MISSING, id(extent).toBytes(), new byte[] {1});

    late.fetcher.start();

    await().atMost(PATIENCE).until(() -> late.extents.missingCount() == 0);
    assertThat(late.local.isHere(id(extent))).isFalse();
    assertThat(late.fetcher.fetchedCount()).isZero();
  }

  @Test
  void anUnreadDamagedCopyIsFoundAndRepaired() throws Exception {
    restartAll();
    Extent lost = upload();
    Extent extent = upload();
    nodes.commit(extent, 1000);
    await().atMost(PATIENCE).until(() -> nodes.copies(id(lost)) == 3);
    await().atMost(PATIENCE).until(() -> nodes.copies(id(extent)) == 3);
    ExtentNode node = nodes.node(0);
    node.fetcher.start();
    await().atMost(PATIENCE).until(() -> node.extents.missingCount() == 0);
    Bytes.flipBlock(node.file(id(extent)), 7);
    // What is not healed does not keep others from being looked at.
    Bytes.flipBlock(node.file(id(lost)), 0);
    assertThatThrownBy(() -> Bytes.read(node.local, id(lost), 0, 1))
        .isInstanceOf(TrivetException.class);
    long healed = node.fetcher.fetchedCount();

    try (Scrubber scrubber =
        new Scrubber(
            node.local,
            node.fetcher::isReconciled,
            InstantSource.system(),
            new Random(1),
            new Scrubber.Pace(1L << 30, Duration.ZERO, 1))) {
      scrubber.pass();
    }
    node.local.delete(id(lost));

    await().atMost(PATIENCE).until(() -> node.fetcher.fetchedCount() == healed + 1);
    assertThat(Bytes.read(node.local, id(extent), 0, PAYLOAD.length)).isEqualTo(PAYLOAD);
  }

  @Test
  void aWholeCopyIsPutTogetherFromDamagedOnes() throws IOException {
    restartAll();
    Extent extent = upload();
    ExtentId id = id(extent);
    nodes.commit(extent, 1000);
    await().atMost(PATIENCE).until(() -> nodes.copies(id) == 3);
    Bytes.flipBlock(nodes.node(0).file(id), 2);
    Bytes.flipBlock(nodes.node(1).file(id), 1);
    // The last block is good on the third node alone.
    Bytes.flipBlock(nodes.node(0).file(id), 10);
    Bytes.flipBlock(nodes.node(1).file(id), 10);
    Bytes.flipBlock(nodes.node(2).file(id), 0);

    Bytes.Collected collected = new Bytes.Collected();
    nodes.node(2).extents.read(id, 0, PAYLOAD.length, collected);
    assertThat(collected.bytes()).isEqualTo(PAYLOAD);
    assertThat(nodes.copies(id)).isZero();
    nodes.running().forEach(node -> node.fetcher.start());
    await().atMost(PATIENCE).until(() -> nodes.copies(id) == 3);

    for (ExtentNode node : nodes.running()) {
      assertThat(Bytes.read(node.local, id, 0, PAYLOAD.length)).isEqualTo(PAYLOAD);
    }
  }

  @Test
  void aNodeReportsMissingExtentsUntilItHasComparedItsStateWithItsDisk() throws IOException {
    restartAll();
    ExtentNode node = nodes.node(1);

    assertThat(node.extents.missingCount()).isPositive();
    node.fetcher.start();
    await().atMost(PATIENCE).until(() -> node.extents.missingCount() == 0);
    // No comparison runs without its thread.
    node.fetcher.close();
    node.fetcher.onRestored();
    assertThat(node.extents.missingCount()).isPositive();
  }

  @ParameterizedTest
  @ValueSource(strings = {"read", "scrub", "routine comparison"})
  void aFileThatVanishesWhileItIsNotCachedIsFetchedAgain(String foundBy) throws IOException {
    ExtentId id = new ExtentId(1L << 56, foundBy.length());
    nodes.running().forEach(node -> Bytes.store(node.local, id, PAYLOAD));
    nodes.commit(
        Extent.newBuilder().setId(id.toByteString()).setSizeBytes(PAYLOAD.length).build(), 1000);
    restartAll();
    ExtentNode node = nodes.node(0);
    AtomicLong nanos = new AtomicLong();
    try (MissingFetcher fetcher = new MissingFetcher(node.local, node.placement, nanos::get);
        Scrubber scrubber =
            new Scrubber(node.local, () -> true, InstantSource.system(), new Random(1))) {
      fetcher.start();
      await().atMost(PATIENCE).until(fetcher::isReconciled);
      Files.delete(node.file(id));

      switch (foundBy) {
        case "read" -> node.extents.read(id, 0, 100, new Bytes.Collected());
        case "scrub" -> assertThat(scrubber.verify(id, 1 << 30)).isEmpty();
        default -> nanos.set(Duration.ofMinutes(5).toNanos());
      }

      await().atMost(PATIENCE).until(() -> node.local.isHere(id));
    }
  }

  /** No fetcher runs then. */
  private static void restartAll() throws IOException {
    for (int i = 0; i < 3; i++) {
      nodes.stop(i);
    }
    nodes.startAll();
  }

  private Extent upload() {
    try (ExtentStorage.Upload upload = nodes.node(0).extents.begin()) {
      upload.write(ByteBuffer.wrap(PAYLOAD));
      return upload.finish();
    }
  }

  private static ExtentId id(Extent extent) {
    return ExtentId.of(extent.getId());
  }
}
