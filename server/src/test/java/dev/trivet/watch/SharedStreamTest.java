package dev.trivet.watch;

import dev.trivet.api.auth.Caller;
import dev.trivet.api.auth.CertifiedCaller;
import dev.trivet.api.etcd.HandTurnedStream;
import dev.trivet.state.StateMachine;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Many watchers on one stream, some of whose revisions come in pieces. */
@Timeout(60)
final class SharedStreamTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void etcdsClientHearsEveryRevisionOnceAndWholeForEachOfItsWatchers(long seed) {
    Random random = new Random(seed);
    History history = new History();
    SimulatedHub hub = new SimulatedHub(history);
    try (Store store = Store.open(folder, StoreOptions.DEFAULT)) {
      Caller caller = CertifiedCaller.of(new StateMachine(store, _ -> true)::access, store, "");
      EtcdReader reader =
          new EtcdReader("seed " + seed, new HandTurnedStream(hub, history, caller), history);

      for (int step = 0; step < 1_000; step++) {
        switch (random.nextInt(16)) {
          case 0, 1 -> reader.watch(random);
          case 2 -> reader.cancel(random);
          case 3 -> reader.requestProgress();
          case 4 -> reader.setReading(random.nextInt(3) > 0);
          case 5 -> compactRarely(history, random);
          case 6, 7, 8, 9, 10 -> hub.round();
          default -> hub.listener().onApplied(history.append(random));
        }
        reader.read();
      }
      reader.setReading(true);
      hub.settle();

      reader.requireAll();
    }
  }

  private static void compactRarely(History history, Random random) {
    if (random.nextInt(10) == 0) {
      long oldest = history.compactedRevision();
      history.compact(oldest + random.nextLong(history.currentRevision() - oldest + 1));
    }
  }
}
