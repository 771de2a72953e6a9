package dev.trivet.chaos.schedule.mounts;

import static dev.trivet.chaos.schedule.Run.atomically;

import dev.trivet.api.auth.Authentication;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.api.volumes.SharedMountsService;
import dev.trivet.chaos.schedule.Run;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.replicate.SteadyClock;
import dev.trivet.state.cluster.FeatureLevel;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.pastalab.fray.runtime.Runtime;

/** What a scenario plays on: a node with one delegated volume, and its mounts. */
final class World {
  static final String VOLUME = "v";
  static final int FEATURE_LEVEL = FeatureLevel.HIGHEST;

  final MemoryNode node = new MemoryNode();
  final MemoryHolders holders;
  final SharedMountsService service;
  final long volume;
  final Random random;

  private final Run run;
  private final Authentication users;
  private final List<MemorySession> sessions = new ArrayList<>();
  private final List<Mount> mounts = new ArrayList<>();

  /** Without delays, a whole exchange with the node fits between two steps of a thread. */
  private final boolean hasDelays;

  private long lastSession;

  /** Must be called inside {@link Run#atomically}. */
  World(Run run) {
    this.run = run;
    this.random = run.random();
    this.hasDelays = random.nextInt(3) == 0;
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
    this.service = new SharedMountsService(node, node.store, node.signals, users.guard());
  }

  /** Creates an empty file before the first mount, so that none has seen or owns it. */
  long existingFile(String name) {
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

  /** All sessions are opened before the first mount joins, so none of several is ever alone. */
  List<Mount> mounts(int count) {
    List<MemorySession> opened =
        Stream.generate(() -> new MemorySession(this, ++lastSession)).limit(count).toList();
    sessions.addAll(opened);
    List<Mount> started = opened.stream().map(each -> new Mount(each, holders)).toList();
    mounts.addAll(started);
    return started;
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
    pause(hasDelays ? random.nextInt(3) : 0);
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
    atomically(
        () -> {
          MemoryHolders.sealJournals(node);
          return node;
        });
  }

  /** As the leader does in the background. */
  void closeSealedJournals() {
    atomically(
        () -> {
          holders.closeSealedJournals(node);
          return node;
        });
  }

  ByteBuffer committed(long inode) {
    return atomically(() -> node.content(volume, inode));
  }

  /** What a file would hold if all mounts and one holder were lost now. */
  ByteBuffer durable(long inode) {
    return atomically(
        () -> {
          MemoryNode survivor = node.copy();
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
