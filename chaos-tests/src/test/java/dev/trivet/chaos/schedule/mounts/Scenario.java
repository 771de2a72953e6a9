package dev.trivet.chaos.schedule.mounts;

import dev.trivet.chaos.schedule.Run;
import java.util.EnumSet;
import java.util.List;

/** The races, and the situations that some schedule of each must bring about. */
@SuppressWarnings("ImmutableEnumChecker") // The scripts are static methods.
public enum Scenario {
  RECALL_AGAINST_WRITE(DelegationRaces::recallAgainstWrite, DelegationRaces.RECALLED),
  CLOSE_AGAINST_GRANT(DelegationRaces::closeAgainstGrant, DelegationRaces.GRANTED),
  JOIN_AGAINST_WRITE(DelegationRaces::joinAgainstWrite, DelegationRaces.SHARED),
  FEED_AGAINST_WRITE(FeedRaces::feedAgainstWrite, FeedRaces.OVERTAKEN),
  FSYNC_AGAINST_CHECKPOINT(JournalRaces::fsyncAgainstCheckpoint, JournalRaces.REPLICATED),
  UNLOCK_AGAINST_WRITE_BACK(LockRaces::unlockAgainstWriteBack, LockRaces.WRITTEN_BACK),
  SESSION_WITHOUT_REPORTS(LockScripts::sessionWithoutReports),
  FIRST_RACES_ON_CONNECTIONS(Scenario::playAnyOnConnections),
  MUTATIONS_IN_FLIGHT(CommandRaces::mutationsInFlight, MemorySession.CHAINED),
  WAITERS_IN_ORDER(LockScripts::waitersInOrder, LockScripts.RENEWED),
  MISSING_REPORT(LockScripts::missingReport, LockScripts.RETURNED, LockScripts.FENCED),
  UNLOCK_AT_DEPOSED_LEADER(LockScripts::unlockAtDeposedLeader, MemoryLeader.DEPOSED_GRANT),
  LOCKS_THROUGH_FAULTS(
      LockModel::locksThroughFaults,
      MemoryLeader.UNREPORTED,
      LockModel.VISITED,
      LockModel.HANDED_OVER,
      LockModel.DIED);

  private interface Script {
    void play(World world) throws InterruptedException;
  }

  private final Script script;
  private final List<String> situations;

  Scenario(Script script, String... situations) {
    this.script = script;
    this.situations = List.of(situations);
  }

  private static void playAnyOnConnections(World world) throws InterruptedException {
    world.useFrames();
    List<Scenario> first =
        List.copyOf(EnumSet.range(RECALL_AGAINST_WRITE, UNLOCK_AGAINST_WRITE_BACK));
    first.get(world.random.nextInt(first.size())).script.play(world);
  }

  public List<String> situations() {
    return situations;
  }

  public void play(Run run) {
    World world = Run.atomically(() -> new World(run));
    try {
      run.supervise(
          () -> {
            script.play(world);
            world.close();
          },
          world::stopTimers);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
