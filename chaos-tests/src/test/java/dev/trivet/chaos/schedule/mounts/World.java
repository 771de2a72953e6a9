package dev.trivet.chaos.schedule.mounts;

import static dev.trivet.chaos.schedule.Run.atomically;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.auth.Authentication;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.chaos.schedule.Run;
import dev.trivet.chaos.schedule.mounts.MemorySession.Protocol;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.LeaseTerms;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.proto.resume.SavedLock;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.replicate.SteadyClock;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.VolumeQueries;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.pastalab.fray.runtime.Runtime;

/** What a scenario plays on: a leader with one delegated volume, and its mounts. */
final class World {
  static final String VOLUME = "v";
  static final int FEATURE_LEVEL = FeatureLevel.HIGHEST;
  static final LeaseTerms LEASE = LeaseTerms.newBuilder().setMillis(5000).build();
  static final ClusterSpace SPACE =
      ClusterSpace.newBuilder().setTotalBytes(1L << 40).setAvailableBytes(1L << 40).build();

  private static final int CALLS_PER_FAULT = 15;

  final MemoryHolders holders;
  final long volume;
  final Random random;

  private final Run run;
  private final Authentication users;
  private final List<MemorySession> sessions = new ArrayList<>();
  private final List<Mount> mounts = new ArrayList<>();

  /** Without delays, a whole exchange with the node fits between two steps of a thread. */
  private final boolean hasDelays;

  /** Of mounts for which a scenario names none. */
  private Protocol protocol = Protocol.GRPC;

  /** Oldest first. All but the last are deposed. */
  private final List<MemoryLeader> leaders = new ArrayList<>();

  private final List<LocksRequest> sentLocks = new ArrayList<>();
  private boolean hasFaults;
  private long lastSession;

  /** Must be called inside {@link Run#atomically}. */
  World(Run run) {
    this.run = run;
    this.random = run.random();
    this.hasDelays = random.nextInt(3) == 0;
    MemoryNode node = new MemoryNode();
    this.holders = new MemoryHolders(node, random);
    node.accept(FeatureLevel.raiseTo(FEATURE_LEVEL).toBuilder());
    node.accept(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
    CreateVolume.Builder create =
        CreateVolume.newBuilder()
            .setName(VOLUME)
            .setShared(true)
            .setSharing(Sharing.SHARING_DELEGATED)
            .setDurability(Durability.DURABILITY_FSYNC);
    this.volume = node.accept(Command.newBuilder().setCreateVolume(create)).getVolume().getId();
    this.users =
        new Authentication(
            new TokenKind.Simple(),
            node.state::access,
            node,
            node.store,
            new SteadyClock(),
            InstantSource.system());
    leaders.add(new MemoryLeader(this, node, users.guard()));
  }

  MemoryLeader leader() {
    return leaders.getLast();
  }

  MemoryNode node() {
    return leader().node;
  }

  /** Starts the next term. A mount stays with the old leader until it is disconnected. */
  void elect() {
    atomically(() -> leaders.add(new MemoryLeader(this, node().depose(), users.guard())));
  }

  /** Later mounts have a connection, unless the scenario says otherwise. */
  void useFrames() {
    protocol = Protocol.FRAMES;
  }

  /** From now on, some requests and responses are lost or late. */
  void startFaults() {
    hasFaults = true;
  }

  boolean isFaultDue() {
    return hasFaults && random.nextInt(CALLS_PER_FAULT) == 0;
  }

  void sent(Object request) {
    if (request instanceof LocksRequest locks) {
      sentLocks.add(locks);
    }
  }

  /** Some leader gets a copy of an earlier request for locks, and its response is lost. */
  void repeatRequest() {
    if (sentLocks.isEmpty()) {
      return;
    }
    LocksRequest request = sentLocks.get(random.nextInt(sentLocks.size()));
    try {
      atomically(() -> leaders.get(random.nextInt(leaders.size())).call(request));
    } catch (TrivetException e) {
      assertThat(e.code()).isIn(ErrorCode.NO_LEADER, ErrorCode.SESSION_EXPIRED);
    }
  }

  /** Lets a lease pass on the leader's clock, while the processes that have not ended renew. */
  void passLease() {
    Command check = Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(100)).build();
    for (long millis = 0; millis <= LEASE.getMillis(); millis += 1000) {
      atomically(() -> {
        node().skip(1000);
        sessions.stream()
            .filter(each -> !each.isOver())
            .forEach(each -> node().accept(each.renewal()));
        return node().apply(check);
      });
    }
  }

  boolean hasSession(Mount mount) {
    long id = mount.session.sessionId();
    return atomically(() -> node().read(rows -> VolumeQueries.session(rows, id) != null));
  }

  /** Creates an empty file before the first mount, so that none has seen or owns it. */
  long existingFile(String name) {
    MemoryNode node = node();
    long id = ++lastSession;
    OpenSession.Builder open =
        OpenSession.newBuilder().setVolume(VOLUME).setSessionId(id).setTtlMillis(60_000);
    MutateVolume.Builder create =
        MutateVolume.newBuilder()
            .setSessionId(id)
            .addOperations(Operation.newBuilder().setMakeNode(Mount.fileNamed(name)));
    node.accept(Command.newBuilder().setOpenSession(open));
    long inode =
        node.accept(Command.newBuilder().setMutateVolume(create))
            .getMutate()
            .getResults(0)
            .getAttributes()
            .getInode();
    node.accept(Command.newBuilder().setCloseSession(CloseSession.newBuilder().setSessionId(id)));
    return inode;
  }

  Mount mount() {
    return mounts(1).getFirst();
  }

  Mount mount(Protocol chosen) {
    return mounts(List.of(chosen)).getFirst();
  }

  List<Mount> mounts(int count) {
    return mounts(Collections.nCopies(count, protocol));
  }

  /** All sessions are opened before the first mount joins, so none of several is ever alone. */
  List<Mount> mounts(List<Protocol> protocols) {
    List<MemorySession> opened =
        protocols.stream().map(each -> new MemorySession(this, ++lastSession, each, 0)).toList();
    sessions.addAll(opened);
    opened.forEach(each -> atomically(() -> node().accept(each.opening())));
    List<Mount> started = opened.stream().map(each -> new Mount(each, holders).join()).toList();
    mounts.addAll(started);
    return started;
  }

  /** Replaces a mount's process with another that takes over its session, locks and open files. */
  Mount handOver(Mount previous, Protocol chosen, List<Long> openFiles) {
    List<SavedLock> locks = previous.suspend();
    MemorySession session =
        new MemorySession(
            this, previous.session.sessionId(), chosen, previous.session.base + (1L << 44));
    sessions.add(session);
    atomically(() -> node().accept(session.renewal()));
    Mount next = new Mount(session, holders).resume(locks, openFiles);
    mounts.add(next);
    return next;
  }

  /** As {@link Run#race}. */
  void race(Run.Actor... actors) throws InterruptedException {
    run.race(actors);
  }

  /** Ends all sessions here, without taking a lock. */
  void stopTimers() {
    sessions.forEach(MemorySession::abandon);
  }

  /** Notes one of the situations that {@link Scenario} lists. */
  void reachIf(boolean condition, String situation) {
    if (condition) {
      run.reach(situation);
    }
  }

  /** Ends the run, even if the caller's exceptions are swallowed. */
  void fail(AssertionError failure) {
    Runtime.onReportError(failure);
  }

  /** The time that a request or a response takes. */
  void travel() {
    pause(travelMillis());
  }

  int travelMillis() {
    return hasDelays ? random.nextInt(3) : 0;
  }

  /** Lets virtual time pass. */
  static void pause(int millis) {
    try {
      if (millis > 0) {
        Thread.sleep(millis);
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** As a snapshot does. */
  void sealJournals() {
    atomically(() -> {
      MemoryHolders.sealJournals(node());
      return node();
    });
  }

  /** As the leader does in the background. */
  void closeSealedJournals() {
    atomically(() -> {
      holders.closeSealedJournals(node());
      return node();
    });
  }

  ByteBuffer committed(long inode) {
    return atomically(() -> node().content(volume, inode));
  }

  /** What a file would hold if all mounts and one holder were lost now. */
  ByteBuffer durable(long inode) {
    return atomically(() -> {
      MemoryNode survivor = node().copy();
      MemoryHolders.sealJournals(survivor);
      holders.closeSealedJournals(survivor);
      return survivor.content(volume, inode);
    });
  }

  void close() {
    mounts.forEach(Mount::unmount);
    users.close();
  }
}
