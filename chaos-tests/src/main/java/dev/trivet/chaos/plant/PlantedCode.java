package dev.trivet.chaos.plant;

import dev.trivet.proto.etcd.Compare;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.PutResponse;
import dev.trivet.proto.etcd.RangeResponse;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.VolumeChange;
import dev.trivet.state.entry.Change.KeysChanged;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** What edited methods call. Public, since they are of other packages. */
public final class PlantedCode {
  /** A watch misses one in this many revisions. */
  private static final long ONE_REVISION_IN = 50;

  /** A range ends after this many keys. */
  private static final int MOST_KEYS = 100;

  private static final AtomicLong REVISIONS = new AtomicLong();

  private PlantedCode() {}

  /** The events for watchers, with an occasional revision left out. */
  public static List<KeysChanged> withoutSome(List<KeysChanged> wanted) {
    return wanted.stream().filter(_ -> REVISIONS.incrementAndGet() % ONE_REVISION_IN != 0).toList();
  }

  /** The responses that are sent before the real outcomes are known. */
  public static List<Outcome> outcomesBeforeCommit(List<Command> commands) {
    Outcome put = Outcome.newBuilder().setPut(PutResponse.getDefaultInstance()).build();
    Outcome other = Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
    return commands.stream().map(command -> command.hasPut() ? put : other).toList();
  }

  /** A transaction's guards without those that compare a key's create revision. */
  public static List<Compare> withoutFences(List<Compare> guards) {
    return guards.stream()
        .filter(guard ->
            guard.getTarget() != Compare.CompareTarget.CREATE || guard.getCreateRevision() == 0)
        .toList();
  }

  /** A truncated range response that claims to be complete. */
  public static RangeResponse cutShort(RangeResponse whole) {
    if (whole.getKvsCount() <= MOST_KEYS) {
      return whole;
    }
    List<KeyValue> first = List.copyOf(whole.getKvsList().subList(0, MOST_KEYS));
    return whole.toBuilder().clearKvs().addAllKvs(first).setMore(false).build();
  }

  /** A shared volume's feed, without the names that other mounts have changed. */
  public static ChangeFeed.Builder withoutForeignNames(ChangeFeed.Builder feed) {
    feed.getChangesBuilderList().stream()
        .filter(change -> !change.getIsOwn())
        .forEach(VolumeChange.Builder::clearNames);
    return feed;
  }

  /** Takes the newest revision out of a checkpoint that was just written. */
  public static void withoutLastBatch(Path checkpoint) {
    ShortCheckpoint.cut(checkpoint);
  }
}
