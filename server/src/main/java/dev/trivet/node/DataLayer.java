package dev.trivet.node;

import dev.trivet.api.edge.LeaderWait;
import dev.trivet.api.scrub.LocalScrub;
import dev.trivet.extents.ExtentService;
import dev.trivet.extents.LocalExtents;
import dev.trivet.extents.QuorumExtents;
import dev.trivet.extents.Scrubber;
import dev.trivet.journal.SegmentFiles;
import dev.trivet.replicate.server.Replica;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.function.BooleanSupplier;

/**
 * The parts of a node that store and check the data outside the log: extents and journals.
 *
 * @param scrubber not started
 * @param journals not started
 */
public record DataLayer(
    QuorumExtents extents,
    ExtentService extentService,
    Scrubber scrubber,
    LocalScrub scrub,
    JournalDuties journals) {

  /**
   * Opens these parts.
   *
   * @param isReconciled whether the node knows which extents it lacks
   */
  public static DataLayer open(
      NodeContext node, StorageLayer storage, Replica replica, BooleanSupplier isReconciled)
      throws IOException {
    LocalExtents local = storage.localExtents();
    InstantSource clock = InstantSource.system();
    QuorumExtents extents =
        new QuorumExtents(local, storage.placement(), isReconciled, clock, new SecureRandom());
    Scrubber scrubber = node.own(new Scrubber(local, isReconciled, clock, new SecureRandom()));
    LocalScrub scrub =
        node.own(
            new LocalScrub(
                storage.store(),
                extents,
                scrubber,
                node.directory().resolve(DataParts.SCRUB),
                () -> new LeaderWait().read(replica::readBarrier)));
    SegmentFiles segments =
        node.own(
            SegmentFiles.open(
                node.directory(), node.self().id(), () -> !storage.disk().usage().isNearlyFull()));
    JournalDuties journals =
        node.own(
            new JournalDuties(replica, storage.store(), storage.channels(), segments, extents));
    return new DataLayer(extents, new ExtentService(local), scrubber, scrub, journals);
  }
}
