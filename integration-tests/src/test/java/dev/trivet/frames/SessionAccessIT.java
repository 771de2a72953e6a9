package dev.trivet.frames;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.client.Access;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.frames.SocketMessages;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.client.internal.session.SessionConnection;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.TestClients;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.log.StoragePermission;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.proto.sessions.LocksResponse;
import dev.trivet.proto.sessions.MountSessionsGrpc;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.LockEpoch;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.SharedMountsGrpc;
import dev.trivet.state.auth.AuthTokens;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A session's connection checks access as the RPCs do. Each connection goes to a follower. */
@Tag("system")
final class SessionAccessIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String OK = "OK";
  private static final String DENIED = ErrorCode.PERMISSION_DENIED.name();
  private static final AtomicLong NUMBERS = new AtomicLong();

  /** A valid request for each method, apart from its session and its number. */
  private static final Map<MethodDescriptor<?, ?>, String> REQUESTS =
      Map.ofEntries(
          Map.entry(
              VolumesGrpc.getMutateMethod(),
              "operations { set_attributes { inode: 1 mode: 0755 } }"),
          Map.entry(VolumesGrpc.getGetVolumeMethod(), ""),
          Map.entry(VolumesGrpc.getLookupMethod(), "parent: 1 name: 'missing'"),
          Map.entry(VolumesGrpc.getGetAttributesMethod(), "inode: 1"),
          Map.entry(VolumesGrpc.getGetXattrsMethod(), "inode: 1"),
          Map.entry(VolumesGrpc.getReadDirectoryMethod(), "inode: 1"),
          Map.entry(VolumesGrpc.getSeekMethod(), "inode: 1"),
          Map.entry(SharedMountsGrpc.getFollowChangesMethod(), ""),
          Map.entry(SharedMountsGrpc.getReadSharedMethod(), "inode: 1 min_index: 1"),
          Map.entry(SharedMountsGrpc.getUpdateMountMethod(), ""),
          Map.entry(MountSessionsGrpc.getRequestLocksMethod(), "wait_ended: 1"));

  private static ApiCluster cluster;
  private static TrivetClient root;
  private static Access access;

  private final String volume = "volume-" + NUMBERS.incrementAndGet();
  private final List<User> users = new ArrayList<>();

  @BeforeAll
  static void startCluster() throws IOException {
    cluster = new ApiCluster();
    root = connect("root");
    access = root.access();
    access.addUser("root", "secret");
    access.grantRole("root", "root");
    access.enable();
  }

  @AfterAll
  static void stopCluster() throws IOException {
    root.close();
    cluster.close();
  }

  SessionAccessIT() {
    var _ =
        root.volumes()
            .create(CreateVolumeRequest.newBuilder().setName(volume).setShared(true).build());
  }

  @AfterEach
  void disconnect() {
    users.forEach(each -> each.connection.close());
    users.forEach(each -> each.client.close());
  }

  @Test
  void everyFramedMethodIsCoveredHere() {
    assertThat(REQUESTS.keySet())
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(
                    VolumesGrpc.getServiceDescriptor(),
                    SharedMountsGrpc.getServiceDescriptor(),
                    MountSessionsGrpc.getServiceDescriptor())
                .flatMap(service -> service.getMethods().stream())
                .filter(method -> SessionFrames.typeOf(method) >= 0)
                .toList());
  }

  @Test
  void nobodyUsesTheSessionOfAnotherUser() {
    User owner = new User(true);
    User other = new User(true);

    assertThat(other.outcomes(owner.session).values()).containsOnly(DENIED);
    assertThat(other.subscribe(owner.session)).isEqualTo(DENIED);

    assertThat(owner.outcomes(owner.session).values()).contains(OK).doesNotContain(DENIED);
    assertThat(owner.subscribe(owner.session)).isEqualTo(OK);
  }

  @Test
  void aReaderCanDoAllButMutate() {
    User reader = new User(false);

    Map<String, String> outcomes = reader.outcomes(reader.session);

    assertThat(outcomes.remove("Mutate")).isEqualTo(DENIED);
    assertThat(outcomes.values()).contains(OK).doesNotContain(DENIED);
  }

  @Test
  void aRevokedRoleEndsTheFeedAndTheCallsOfAnOpenConnection() {
    User user = new User(true);
    assertThat(user.subscribe(user.session)).isEqualTo(OK);

    access.revokeRole(user.name, user.name);

    await().until(() -> user.subscribe(user.session).equals(DENIED));
    assertThat(user.outcomes(user.session).values()).containsOnly(DENIED);
    access.grantRole(user.name, user.name);
    await().until(() -> user.subscribe(user.session).equals(OK));
  }

  @Test
  void anExpiredTokenEndsAnOpenConnection() {
    User user = new User(true);
    assertThat(user.subscribe(user.session)).isEqualTo(OK);
    ApiNode leader = cluster.leader();
    cluster.removeHistoryUntil(() -> true, TIMEOUT);

    leader.replica.clock().catchUp(leader.replica.clock().millis() + 2 * AuthTokens.TTL_MILLIS);
    cluster.removeHistoryUntil(() -> !user.subscribe(user.session).equals(OK), TIMEOUT);

    await().until(() -> !user.connection.isOpen());
    assertThat(user.outcome(VolumesGrpc.getGetAttributesMethod(), user.session, false))
        .isEqualTo(OK);
  }

  @Test
  void aFollowerPassesOnOnlyTheRequestsForLocksThatItHasAuthorized() {
    User holder = new User(true);
    User other = new User(true);
    LockEpoch epoch =
        SharedMountsGrpc.newBlockingStub(holder.client.channel())
            .followChanges(FollowChangesRequest.newBuilder().setSessionId(holder.session).build())
            .getStatus()
            .getLockEpoch();
    LocksRequest.Builder request = LocksRequest.newBuilder().setEpoch(epoch);
    request.getReportBuilder().setFirstSequence(1);
    holder.requestLocks(holder.session, request);
    other.requestLocks(other.session, request);
    LocksRequest.Builder unlock = request.clone();
    unlock.getUpdateBuilder().setInode(2);
    LocksRequest.Builder lock = unlock.clone();
    lock.getUpdateBuilder().addRanges(LockRange.newBuilder().setIsExclusive(true));
    assertThat(holder.requestLocks(holder.session, lock).getResult().hasConflict()).isFalse();

    assertThat(outcomeOf(() -> other.requestLocks(holder.session, unlock))).isEqualTo(DENIED);

    assertThat(other.requestLocks(other.session, lock).getResult().hasConflict()).isTrue();
    holder.requestLocks(holder.session, unlock);
    assertThat(other.requestLocks(other.session, lock).getResult().hasConflict()).isFalse();
  }

  private static TrivetClient connect(String user) {
    return TestClients.builder(List.of(cluster.endpoints())).user(user, "secret").connect();
  }

  private static String outcomeOf(Runnable call) {
    try {
      call.run();
      return OK;
    } catch (TrivetException e) {
      return e.code().name();
    } catch (StatusRuntimeException e) {
      return StatusMapper.of(e, false).code().name();
    }
  }

  private static long deadline() {
    return System.nanoTime() + TIMEOUT.toNanos();
  }

  /** A user with a role of its own, a session and a connection. */
  private final class User {
    final String name = "user-" + NUMBERS.incrementAndGet();
    final long session = NUMBERS.incrementAndGet();
    final TrivetClient client;
    final SessionConnection connection;

    User(boolean isWriter) {
      access.addUser(name, "secret");
      access.addRole(name);
      StoragePermission.Builder permission =
          StoragePermission.newBuilder().setKind(StoragePermission.Kind.VOLUME).setName(volume);
      access.grant(name, permission.setIsWritable(isWriter).build());
      access.grantRole(name, name);
      client = connect(name);
      OpenSessionRequest.Builder open =
          OpenSessionRequest.newBuilder().setVolume(volume).setSessionId(session);
      open.setTtlMillis(3_600_000).setCanShare(true).setCanReportLocks(true);
      var _ = VolumesGrpc.newBlockingStub(client.channel()).openSession(open.build());
      ApiNode follower = cluster.follower(0);
      var _ = follower.replica.readBarrier().join();
      FrameClient frames = requireNonNull(FrameClient.of(client.channel()));
      SessionConnection opened =
          new SessionConnection(
              SocketMessages.open(frames, follower.self.clientAddress(), TIMEOUT));
      Thread.ofPlatform().daemon().start(() -> opened.receiveUntilClosed(() -> {}));
      connection = opened;
      users.add(this);
    }

    /** The outcomes of a session's methods by name. They must be the same with gRPC. */
    Map<String, String> outcomes(long sessionId) {
      Map<String, String> outcomes = new TreeMap<>();
      for (MethodDescriptor<?, ?> method : REQUESTS.keySet()) {
        String framed = outcome(method, sessionId, true);
        assertThat(framed)
            .as(method.getFullMethodName())
            .isEqualTo(outcome(method, sessionId, false));
        outcomes.put(requireNonNull(method.getBareMethodName()), framed);
      }
      // It goes by the volume's name, and not by the session.
      outcomes.remove("GetVolume");
      return outcomes;
    }

    <Q, A> String outcome(MethodDescriptor<Q, A> method, long sessionId, boolean isFramed) {
      var marshaller = (MethodDescriptor.ReflectableMarshaller<Q>) method.getRequestMarshaller();
      Class<Q> type = marshaller.getMessageClass();
      String text = REQUESTS.get(method) + " session_id: " + sessionId;
      Q request;
      try {
        request = type.cast(TextFormat.parse(text, type.asSubclass(Message.class)));
      } catch (TextFormat.ParseException e) {
        throw new IllegalArgumentException(text, e);
      }
      return outcomeOf(() -> {
        var _ =
            isFramed
                ? connection.begin(method, request, deadline()).get()
                : ClientCalls.blockingUnaryCall(
                    client.channel(), method, CallOptions.DEFAULT, request);
      });
    }

    /** Waits for the next feed. */
    String subscribe(long sessionId) {
      FollowChangesRequest request =
          FollowChangesRequest.newBuilder().setSessionId(sessionId).setAfter(1).build();
      return outcomeOf(() -> connection.nextFeed(request, deadline()));
    }

    LocksResponse requestLocks(long sessionId, LocksRequest.Builder request) {
      request.setSessionId(sessionId).setSequence(NUMBERS.incrementAndGet());
      LocksResponse response =
          connection
              .begin(MountSessionsGrpc.getRequestLocksMethod(), request.build(), deadline())
              .get();
      assertThat(response.getStatus()).isEqualTo(LocksResponse.Status.DECIDED);
      return response;
    }
  }
}
