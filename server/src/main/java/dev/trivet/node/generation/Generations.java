package dev.trivet.node.generation;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.proto.recovery.GenerationRecord;
import dev.trivet.proto.recovery.GenerationReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This data directory's generation, and the generations that other members have reported.
 *
 * <p>Invariant: a generation is on disk before it is reported. A member can therefore know a higher
 * generation of this incarnation only if the directory went back in time. Only this node draws that
 * conclusion, by comparing with its current generation, so a delayed message cannot cause it.
 *
 * <p>Thread-safe. {@link #report} does not block; the other methods may write to disk.
 */
public final class Generations {
  private static final Logger LOG = LoggerFactory.getLogger(Generations.class);

  /** Beyond this many incarnations, those that were not heard from for longest are forgotten. */
  private static final int MAX_WITNESSED = 64;

  private final GenerationFile file;
  private final String clusterId;
  private final Member self;
  private final Consumer<Throwable> onFatal;

  /** Guarded by itself. Written to disk later: forgetting one only makes detection less likely. */
  private final SequencedMap<String, Long> witnessed = new LinkedHashMap<>();

  /** What the file holds. Replaced while holding this object's lock. */
  private volatile GenerationRecord saved;

  private volatile boolean isOutdated;

  private Generations(
      GenerationFile file,
      GenerationRecord saved,
      String clusterId,
      Member self,
      Consumer<Throwable> onFatal) {
    this.file = file;
    this.saved = saved;
    this.clusterId = clusterId;
    this.self = self;
    this.onFatal = onFatal;
    witnessed.putAll(saved.getWitnessedMap());
  }

  /**
   * Reads a data directory's file.
   *
   * @param onFatal called if the directory turns out to be outdated
   * @throws TrivetException DATA_OUTDATED if that was detected before
   */
  public static Generations open(
      Path directory, String clusterId, Member self, Consumer<Throwable> onFatal)
      throws IOException {
    GenerationFile file = new GenerationFile(directory);
    GenerationRecord saved = file.read();
    if (!saved.getIncarnation().equals(self.incarnation())) {
      saved = GenerationRecord.newBuilder().setIncarnation(self.incarnation()).build();
    }
    if (!saved.getOutdatedReason().isEmpty()) {
      throw outdated(self, saved.getOutdatedReason());
    }
    return new Generations(file, saved, clusterId, self, onFatal);
  }

  boolean isOutdated() {
    return isOutdated;
  }

  /** This node's report for the node with this incarnation. */
  GenerationReport report(String receiver) {
    GenerationRecord own = saved;
    return GenerationReport.newBuilder()
        .setClusterId(clusterId)
        .setSender(self.incarnation())
        .setReceiver(receiver)
        .setGeneration(own.getGeneration())
        .setWitnessed(witnessed(receiver))
        .addAllFormerClusterIds(own.getFormerClusterIdsList())
        .build();
  }

  /**
   * Takes another node's report. It may come from another cluster, or be meant for a former node at
   * this address.
   *
   * @return whether it is from this cluster, for this node, and neither of the two is behind
   */
  boolean receive(GenerationReport report) {
    if (report.getFormerClusterIdsList().contains(clusterId)) {
      retire(
          "its cluster %s was replaced by cluster %s with 'trivet cluster recover'"
              .formatted(clusterId, report.getClusterId()));
    }
    if (!isForThisNode(report)) {
      return false;
    }
    long own = saved.getGeneration();
    if (report.getWitnessed() > own) {
      retire(
          "its data directory is an older copy: it has generation %d, and another member has seen %d"
              .formatted(own, report.getWitnessed()));
    }
    return witness(report.getSender(), report.getGeneration()) && !isOutdated;
  }

  boolean isForThisNode(GenerationReport report) {
    return report.getClusterId().equals(clusterId)
        && report.getReceiver().equals(self.incarnation());
  }

  private long witnessed(String incarnation) {
    synchronized (witnessed) {
      return witnessed.getOrDefault(incarnation, 0L);
    }
  }

  private boolean witness(String incarnation, long generation) {
    synchronized (witnessed) {
      long highest = Math.max(generation, witnessed(incarnation));
      if (highest > 0) {
        witnessed.putLast(incarnation, highest);
      }
      if (witnessed.size() > MAX_WITNESSED) {
        witnessed.pollFirstEntry();
      }
      return generation == highest;
    }
  }

  /**
   * Writes the witnessed generations if they have changed.
   *
   * @param advances whether to begin the next generation as well
   */
  synchronized void save(boolean advances) throws IOException {
    if (isOutdated) {
      return;
    }
    GenerationRecord.Builder next =
        saved.toBuilder().setGeneration(saved.getGeneration() + (advances ? 1 : 0));
    synchronized (witnessed) {
      next.clearWitnessed().putAllWitnessed(witnessed);
    }
    GenerationRecord record = next.build();
    if (!record.equals(saved)) {
      file.write(record);
      saved = record;
    }
  }

  /** The verdict is stored, so that it also holds at a start without reachable members. */
  private synchronized void retire(String reason) {
    if (isOutdated) {
      return;
    }
    isOutdated = true;
    try {
      file.write(saved.toBuilder().setOutdatedReason(reason).build());
    } catch (IOException e) {
      LOG.warn("failed to mark the data directory as outdated", e);
    }
    onFatal.accept(outdated(self, reason));
  }

  private static TrivetException outdated(Member self, String reason) {
    return ErrorCode.DATA_OUTDATED.exception(
        "node %s must not vote again, because %s. Empty its data directory, start it, and run"
                .formatted(self.name(), reason)
            + " 'trivet cluster add %s'".formatted(self.name()));
  }
}
