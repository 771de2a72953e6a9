package dev.trivet.client;

import static dev.trivet.client.Texts.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.locks.Election;
import dev.trivet.proto.etcd.CompactionRequest;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class WatchIT {
  private static final WatchCreateRequest FROM_FIRST =
      WatchCreateRequest.newBuilder().setKey(bytes("k")).setStartRevision(1).build();

  private static final Duration LIMIT = Duration.ofSeconds(20);

  private final List<String> seen = new CopyOnWriteArrayList<>();

  @Test
  void aWatchGoesOnAfterARestartWithoutLossOrRepetition(@TempDir Path folder) {
    EtcdProcess etcd = EtcdProcess.start(folder);
    try (TrivetClient client = TrivetClient.connect(List.of(etcd.endpoint()));
        Watch _ = watch(client)) {
      put(client, "1");
      put(client, "2");
      awaitSeen("1", "2");

      etcd.close();
      etcd = EtcdProcess.start(folder, etcd.endpoint());
      await().atMost(LIMIT).ignoreExceptions().until(() -> put(client, "3"));

      awaitSeen("1", "2", "3");
    } finally {
      etcd.close();
    }
  }

  @Test
  void aWatchOfCompactedRevisionsEndsAndSaysSo(@TempDir Path folder) {
    try (EtcdProcess etcd = EtcdProcess.start(folder);
        TrivetClient client = TrivetClient.connect(List.of(etcd.endpoint()))) {
      put(client, "1");
      put(client, "2");
      long newest = client.keys().prefix(bytes("k"), 1).getHeader().getRevision();
      KVGrpc.newBlockingStub(client.channel())
          .compact(CompactionRequest.newBuilder().setRevision(newest).build());

      try (Watch watch = watch(client)) {
        assertThatThrownBy(() -> watch.ended().get())
            .isInstanceOf(ExecutionException.class)
            .cause()
            .extracting(error -> ((TrivetException) error).code())
            .isEqualTo(ErrorCode.COMPACTED);
      }
    }
  }

  @Test
  void aWatchGoesOnHoweverItsStreamFails() throws IOException {
    List<Status> failures =
        List.of(Status.CANCELLED, Status.INTERNAL, Status.UNKNOWN, Status.DEADLINE_EXCEEDED);

    try (SmallNode node = SmallNode.with(new FailingWatches(failures));
        TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
        Watch _ = watch(client)) {
      awaitSeen("1", "2", "3", "4", "5");
    }
  }

  @Test
  void aStreamOnWhichATokenWasRefusedIsEnded() throws IOException {
    ScriptedWatches watches =
        new ScriptedWatches(
            (_, answers) -> answers.onNext(refusal("etcdserver: invalid auth token")),
            (_, answers) -> answers.onNext(ScriptedWatches.events(1, "1")));

    try (SmallNode node = SmallNode.with(watches, new GivesTokens());
        TrivetClient client =
            TrivetClient.builder(List.of(node.endpoint())).user("alice", "secret").connect();
        Watch _ = watch(client)) {
      awaitSeen("1");

      await().atMost(LIMIT).until(() -> watches.cancelled() == 1);
      assertThat(watches.asked()).hasSize(2);
    }
  }

  @Test
  void aWatchGoesOnWhenItsNodeEndsItForWhatIsTheNodesOwn() throws IOException {
    ScriptedWatches watches =
        new ScriptedWatches(
            (_, answers) -> answers.onNext(refusal(ErrorCode.TOO_MANY_REQUESTS.text())),
            (_, answers) -> answers.onNext(refusal(ErrorCode.RESTORING.text())),
            (_, answers) -> {
              answers.onNext(ScriptedWatches.events(1, "1"));
              answers.onNext(refusal(ErrorCode.INTERNAL.text()));
            },
            (_, answers) -> answers.onNext(ScriptedWatches.events(2, "2")));

    try (SmallNode node = SmallNode.with(watches);
        TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
        Watch _ = watch(client)) {
      awaitSeen("1", "2");
    }
  }

  @Test
  void aWatchThatIsRefusedForWhatWasAskedEnds() throws IOException {
    ScriptedWatches watches =
        new ScriptedWatches(
            (_, answers) -> answers.onNext(refusal("mvcc: watcher range is empty")));

    try (SmallNode node = SmallNode.with(watches);
        TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
        Watch watch = watch(client)) {
      assertThatThrownBy(() -> watch.ended().get()).hasMessageContaining("watcher range is empty");
    }
  }

  @Test
  void aListenerThatFailsForWhatMayPassIsToldTheSameAgain() throws IOException {
    ScriptedWatches.Part part = (_, answers) -> answers.onNext(ScriptedWatches.events(1, "1"));
    AtomicInteger told = new AtomicInteger();

    try (SmallNode node = SmallNode.with(new ScriptedWatches(part, part));
        TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
        Watch _ =
            client.watch(
                FROM_FIRST,
                response -> {
                  if (told.incrementAndGet() == 1) {
                    throw ErrorCode.NO_LEADER.exception();
                  }
                  seen.add(response.getEvents(0).getKv().getValue().toStringUtf8());
                })) {
      awaitSeen("1");
    }
  }

  @Test
  void whoObservesAnElectionGoesOnWhenNobodyCanSayForAWhileWhoLeads() throws IOException {
    CompletableFuture<SmallNode> here = new CompletableFuture<>();
    ScriptedWatches watches =
        new ScriptedWatches((_, answers) -> {
          here.join().refusesReads(ErrorCode.NO_LEADER);
          answers.onNext(ScriptedWatches.events(1, "somebody else"));
        });

    try (SmallNode node = SmallNode.with(watches);
        TrivetClient client =
            TrivetClient.builder(List.of(node.endpoint()))
                .deadline(Duration.ofSeconds(1))
                .connect()) {
      here.complete(node);
      try (Watch watch = new Election(client, "office", LIMIT).observe(_ -> {})) {
        await().atMost(LIMIT).until(() -> watches.asked().size() == 2);

        assertThat(watch.ended()).isNotDone();
      }
    }
  }

  @Test
  void aWatchOfQuietKeysResumesWhereItsNodeHadGot() throws IOException {
    ScriptedWatches watches =
        new ScriptedWatches(
            (request, answers) -> {
              if (request.getProgressNotify()) {
                answers.onNext(ScriptedWatches.progress(100));
              }
              answers.onError(Status.UNAVAILABLE.asRuntimeException());
            },
            (_, answers) -> answers.onNext(ScriptedWatches.events(101, "new")));

    try (SmallNode node = SmallNode.with(watches);
        TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
        Watch _ = watch(client)) {
      awaitSeen("new");
    }
    assertThat(watches.asked())
        .extracting(WatchCreateRequest::getStartRevision)
        .containsExactly(1L, 101L);
  }

  @Test
  void aWatchThatBreaksInsideALargeRevisionMissesNothingOfIt() throws IOException {
    String large = "x".repeat(9 << 20);
    ScriptedWatches watches =
        new ScriptedWatches(
            (_, answers) -> {
              answers.onNext(ScriptedWatches.fragment(7, "a", large));
              answers.onNext(ScriptedWatches.fragment(7, "b", large));
              answers.onNext(ScriptedWatches.fragment(7, "c"));
              answers.onError(Status.UNAVAILABLE.asRuntimeException());
            },
            (_, answers) -> {
              answers.onNext(ScriptedWatches.fragment(7, "a", large, "b"));
              answers.onNext(ScriptedWatches.events(7, large, "c", "d"));
            });

    try (SmallNode node = SmallNode.with(watches);
        TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
        Watch _ = watch(client)) {
      awaitSeen("a", large, "b", large, "c", "d");
    }
    assertThat(watches.asked())
        .extracting(WatchCreateRequest::getStartRevision)
        .containsExactly(1L, 7L);
  }

  @Test
  void aRevisionThatComesInFragmentsIsSeenAtOnce() throws IOException {
    List<Integer> sizes = new CopyOnWriteArrayList<>();
    ScriptedWatches watches =
        new ScriptedWatches((_, answers) -> {
          answers.onNext(ScriptedWatches.fragment(7, "a"));
          answers.onNext(ScriptedWatches.fragment(7, "b"));
          answers.onNext(ScriptedWatches.events(7, "c"));
        });

    try (SmallNode node = SmallNode.with(watches);
        TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
        Watch _ = client.watch(FROM_FIRST, response -> sizes.add(response.getEventsCount()))) {
      await().atMost(LIMIT).untilAsserted(() -> assertThat(sizes).containsExactly(3));
    }
  }

  private static WatchResponse refusal(String reason) {
    return WatchResponse.newBuilder()
        .setCreated(true)
        .setCanceled(true)
        .setCancelReason(reason)
        .build();
  }

  private Watch watch(TrivetClient client) {
    return client.watch(
        FROM_FIRST,
        response ->
            response
                .getEventsList()
                .forEach(event -> seen.add(event.getKv().getValue().toStringUtf8())));
  }

  private static boolean put(TrivetClient client, String value) {
    return client.keys().put(bytes("k"), bytes(value)).getHeader().getRevision() > 0;
  }

  private void awaitSeen(String... values) {
    await().atMost(LIMIT).untilAsserted(() -> assertThat(seen).containsExactly(values));
  }
}
