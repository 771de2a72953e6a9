package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.extents.LocalExtents;
import dev.trivet.node.bootstrap.IdentityFile;
import dev.trivet.replicate.recovery.OfflineLog;
import dev.trivet.state.StateMachine;
import dev.trivet.store.Directories;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Each release's log leads to the state that it led to in 0.6.0, or in that release if it is later.
 * If it does not, a rule of apply has changed below its feature level, and nodes of two versions
 * would diverge. Never change a hash.
 */
final class ReplayedStateIT {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "V0_1, 52, 4a915c8b3e751525",
    "V0_2, 82, b5c524c582f132d9",
    "V0_3, 127, 6d0c9862439be64a",
    "V0_4, 375, 085d1348e3945bab",
    "V0_5, 1935, 51a51e167c543c62",
    "V0_6, 1925, 2daf2d1db567c05f",
    "V0_7, 1941, 1577f68b27b7ac23"
  })
  void aReleasesLogGivesTheRecordedState(Release release, long lastIndex, String hash)
      throws IOException {
    try (Nodes nodes = Fixture.unpack(release, directory)) {
      Path data = nodes.get(Fixture.NODE).directory();
      OfflineLog log = new OfflineLog(data, new IdentityFile(data).read().clusterId());
      Path copy = directory.resolve("replayed");
      // Without a checkpoint, the log is complete.
      Path checkpoint = log.newestCheckpoint();
      if (checkpoint != null) {
        Directories.linkTree(checkpoint, copy);
      }

      try (LocalExtents extents = LocalExtents.open(data.resolve("extents"));
          Store store = Store.open(copy, StoreOptions.DEFAULT)) {
        OfflineLog.Replay replay = log.replayInto(new StateMachine(store, extents));

        assertThat(replay.damage()).isEmpty();
        assertThat("%d, %016x".formatted(replay.last().index(), store.stateHash()))
            .as(release.name())
            .isEqualTo(lastIndex + ", " + hash);
      }
    }
  }
}
