package dev.trivet.chaos.schedule.mounts;

import dev.trivet.chaos.schedule.Run;
import java.util.List;

/** The races, and the situations that some schedule of each must bring about. */
@SuppressWarnings("ImmutableEnumChecker") // The scripts are static methods.
public enum Scenario {
  RECALL_AGAINST_WRITE(DelegationRaces::recallAgainstWrite, DelegationRaces.RECALLED),
  CLOSE_AGAINST_GRANT(DelegationRaces::closeAgainstGrant, DelegationRaces.GRANTED),
  JOIN_AGAINST_WRITE(DelegationRaces::joinAgainstWrite, DelegationRaces.SHARED),
  FEED_AGAINST_WRITE(FeedRaces::feedAgainstWrite, FeedRaces.OVERTAKEN),
  FSYNC_AGAINST_CHECKPOINT(JournalRaces::fsyncAgainstCheckpoint, JournalRaces.REPLICATED),
  UNLOCK_AGAINST_WRITE_BACK(LockRaces::unlockAgainstWriteBack, LockRaces.WRITTEN_BACK);

  private interface Script {
    void play(World world) throws InterruptedException;
  }

  private final Script script;
  private final List<String> situations;

  Scenario(Script script, String... situations) {
    this.script = script;
    this.situations = List.of(situations);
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
