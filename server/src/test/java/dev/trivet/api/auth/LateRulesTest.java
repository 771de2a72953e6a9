package dev.trivet.api.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.port.grpc.CertificateName;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.Leadership;
import dev.trivet.replicate.SteadyClock;
import dev.trivet.state.StateMachine;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Authentication was enabled while a node was down. It learns that at its next read barrier. */
final class LateRulesTest {
  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final Command PUT =
      Command.newBuilder().setPut(PutRequest.getDefaultInstance()).build();

  @TempDir private Path folder;
  private final List<Command> proposed = new CopyOnWriteArrayList<>();
  private Store store;
  private StateMachine state;
  private Authentication authentication;

  /** The changes that the node lacks until its first barrier. */
  private List<Command> missed = OnlyRoot.COMMANDS;

  /** Why there is no barrier; null: there is. */
  private @Nullable TrivetException isolation;

  private int barriers;
  private int questionsWhoLeads;

  /** The request to the service; null for none. */
  private @Nullable Context served;

  @BeforeEach
  void open() {
    store = Store.open(folder.resolve("store"), StoreOptions.DEFAULT);
    state = new StateMachine(store, _ -> true);
    authentication =
        new Authentication(
            new TokenKind.Simple(),
            state::access,
            new Behind(),
            store,
            new SteadyClock(),
            InstantSource.system());
  }

  @AfterEach
  void close() {
    authentication.close();
    store.close();
  }

  @Test
  void aRootOnlyCallIsRejectedWithoutAuthentication() {
    Status status = call(MaintenanceGrpc.getSnapshotMethod());

    assertThat(served).isNull();
    assertThat(status).extracting(Status::getCode).isEqualTo(Status.Code.INVALID_ARGUMENT);
  }

  @Test
  void aCallForAnyUserFailsAtTheServicesOwnBarrier() throws Exception {
    Status status = call(BlobsGrpc.getHeadBlobMethod());

    assertThat(status).isNull();
    assertThat(served).isNotNull();
    CompletableFuture<Long> barrier =
        served.call(() -> authentication.guard().signing(new Behind()).readBarrier());
    assertThat(barrier).failsWithin(PATIENCE);
  }

  @Test
  void anUnauthenticatedClientGetsNoWatch() throws Exception {
    Caller anonymous = callerOfAWatch();

    assertIsRefused(() -> anonymous.requireRead(KEY, KEY), ErrorCode.USER_EMPTY);
  }

  @Test
  void manyWatchesInARowShareBarriers() throws Exception {
    missed = List.of();
    Caller anonymous = callerOfAWatch();

    for (int watch = 0; watch < 1_000; watch++) {
      anonymous.requireRead(KEY, KEY);
    }

    assertThat(barriers).isBetween(1, 100);
  }

  @Test
  void aNodeThatDoesNotCatchUpWithItsLeaderGivesNoWatch() throws Exception {
    isolation = ErrorCode.OUTCOME_UNKNOWN.exception();
    Caller anonymous = callerOfAWatch();

    assertIsRefused(() -> anonymous.requireRead(KEY, KEY), ErrorCode.NO_LEADER);
  }

  @Test
  void aCallThatIsAuthorizedLaterDoesNotLookUpTheLeader() {
    var _ = call(KVGrpc.getRangeMethod());

    assertThat(questionsWhoLeads).isZero();
  }

  private Caller callerOfAWatch() throws Exception {
    var _ = call(WatchGrpc.getWatchMethod());
    assertThat(served).isNotNull();
    return served.call(authentication.guard()::caller);
  }

  private static void assertIsRefused(ThrowingCallable step, ErrorCode code) {
    assertThatThrownBy(step)
        .isInstanceOfSatisfying(
            TrivetException.class, refusal -> assertThat(refusal.code()).isEqualTo(code));
  }

  @Test
  void aTokenIsCheckedEvenIfTheCallBeganEarlier() throws Exception {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "unknown.1");
    Status status = call(KVGrpc.getRangeMethod(), headers);

    assertThat(status).isNull();
    assertThat(served).isNotNull();
    Caller caller = served.call(authentication.guard()::caller);
    var _ = new Behind().readBarrier();
    assertIsRefused(caller::requireUser, ErrorCode.INVALID_AUTH_TOKEN);
  }

  @Test
  void aWriteIsTheUsersWhoseTokenCameWithIt() throws Exception {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), OnlyRoot.TOKEN);
    var _ = call(KVGrpc.getPutMethod(), headers);

    write();

    assertThat(proposed)
        .filteredOn(Command::hasPut)
        .extracting(command -> command.getAskedBy().getUser())
        .containsExactly("root");
  }

  @Test
  void aWriteIsTheUsersWhoseCertificateTheConnectionHas() throws Exception {
    Attributes connection =
        Attributes.newBuilder().set(CertificateName.OF_CONNECTION, "root").build();
    var _ = call(KVGrpc.getPutMethod(), new Metadata(), connection);

    write();

    assertThat(proposed)
        .extracting(command -> command.getAskedBy().getUser())
        .containsExactly("root");
  }

  /** What the service does in the context of the call. */
  private void write() throws Exception {
    assertThat(served).isNotNull();
    CompletableFuture<Committed> written =
        served.call(() -> authentication.guard().signing(new Behind()).propose(PUT));
    assertThat(written).isNotCompletedExceptionally();
  }

  /** That may be an event loop, which the holder of an open view may need in order to finish. */
  @ParameterizedTest
  @ValueSource(strings = {"", OnlyRoot.TOKEN})
  void aWriteHoldsNoThreadWhileASnapshotTakesThePlaceOfAllRows(String token) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    var _ = call(KVGrpc.getPutMethod(), headers);
    assertThat(served).isNotNull();
    var _ = new Behind().readBarrier();
    Path snapshot = folder.resolve("snapshot");
    var _ = store.checkpoint(snapshot);
    CompletableFuture<Void> replaced;
    try (ReadView _ = store.view()) {
      replaced = CompletableFuture.runAsync(() -> store.replaceWith(snapshot), Calls.ASIDE);
      await().atMost(PATIENCE).until(() -> store.viewAtOnce() == null);

      CompletableFuture<Void> asked =
          CompletableFuture.runAsync(
              () -> {
                var _ = authentication.guard().signing(new Behind()).propose(PUT);
              },
              served.fixedContextExecutor(Calls.ASIDE));

      assertThat(asked).succeedsWithin(PATIENCE);
      assertThat(proposed).isEmpty();
    }
    assertThat(replaced).succeedsWithin(PATIENCE);
    await().atMost(PATIENCE).until(() -> proposed.stream().anyMatch(Command::hasPut));
  }

  private <Q, A> @Nullable Status call(MethodDescriptor<Q, A> method) {
    return call(method, new Metadata());
  }

  private <Q, A> @Nullable Status call(MethodDescriptor<Q, A> method, Metadata headers) {
    return call(method, headers, Attributes.EMPTY);
  }

  /** How the call is closed; null while it is not. */
  private <Q, A> @Nullable Status call(
      MethodDescriptor<Q, A> method, Metadata headers, Attributes connection) {
    Call<Q, A> call = new Call<>(method, connection);
    var _ =
        authentication
            .guard()
            .interceptCall(
                call,
                headers,
                (_, _) -> {
                  served = Context.current();
                  return new ServerCall.Listener<>() {};
                });
    return call.closed;
  }

  private static final class Call<Q, A> extends ServerCall<Q, A> {
    private final MethodDescriptor<Q, A> method;
    private final Attributes connection;
    private @Nullable Status closed;

    private Call(MethodDescriptor<Q, A> method, Attributes connection) {
      this.method = method;
      this.connection = connection;
    }

    @Override
    public Attributes getAttributes() {
      return connection;
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(A message) {}

    @Override
    public void close(Status status, Metadata trailers) {
      closed = status;
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
      return method;
    }
  }

  /** The log of a node that applies the missed entries at a read barrier. */
  private final class Behind implements CommandLog {
    @Override
    public CompletableFuture<Long> readBarrier() {
      if (isolation != null) {
        return CompletableFuture.failedFuture(isolation);
      }
      barriers++;
      if (store.applied().index() < 1 && !missed.isEmpty()) {
        var _ = state.apply(new LogPosition(1, 1), 1, missed);
      }
      return CompletableFuture.completedFuture(1L);
    }

    @Override
    public CompletableFuture<Committed> propose(Command command) {
      proposed.add(command);
      return new CompletableFuture<>();
    }

    @Override
    public CompletableFuture<Long> confirmLeadership() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Leadership leadership() {
      questionsWhoLeads++;
      return new Leadership(
          1,
          new Member(
              "n1",
              "0000000000000001",
              "127.0.0.1:1",
              "127.0.0.1:2",
              "127.0.0.1:3",
              Member.Role.VOTER),
          false);
    }

    @Override
    public long committedIndex() {
      return 1;
    }

    @Override
    public long appliedIndex() {
      return 1;
    }
  }
}
