package dev.trivet.extents;

import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.placement.PeerStats;
import dev.trivet.extents.placement.Placement;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.ExtentStatRequest;
import dev.trivet.proto.peer.ExtentStatResponse;
import dev.trivet.state.entry.ExtentId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;

/** Finds out whether any node stores an extent, and its size. Thread-safe. */
final class ExtentLocator {

  private final LocalExtents local;
  private final PeerNetwork network;
  private final Placement placement;

  ExtentLocator(LocalExtents local, Placement placement) {
    this.local = local;
    this.network = placement.network();
    this.placement = placement;
  }

  /** See {@link ExtentStorage#sizes}. */
  Map<ExtentId, Long> sizes(Set<ExtentId> ids) {
    Map<ExtentId, Long> sizes = new HashMap<>();
    List<ExtentId> elsewhere = new ArrayList<>();
    for (ExtentId id : ids) {
      if (local.isHere(id)) {
        sizes.put(id, local.size(id));
      } else {
        elsewhere.add(id);
      }
    }
    for (int at = 0; at < elsewhere.size(); at += ExtentService.MAX_STAT_IDS) {
      int end = Math.min(elsewhere.size(), at + ExtentService.MAX_STAT_IDS);
      sizes.putAll(askOthers(elsewhere.subList(at, end)));
    }
    return sizes;
  }

  /** See {@link ExtentStorage#isAnyStored}. */
  boolean isAnyStored(List<ExtentId> ids) {
    List<Member> others = network.others();
    List<ExtentStatResponse> responses =
        PeerStats.callAll(network, others, PeerStats.about(ids).build());
    if (!local.presentAmong(ids).isEmpty()
        || responses.stream().anyMatch(response -> response.getPresentList().contains(true))) {
      return true;
    }
    if (responses.size() < others.size()) {
      throw ErrorCode.UNREACHABLE.exception("a member does not respond");
    }
    return false;
  }

  /** Asks all at once, and does not wait for the slow ones once every extent is found. */
  private Map<ExtentId, Long> askOthers(List<ExtentId> ids) {
    ExtentStatRequest request = PeerStats.about(ids).setWithSizes(true).build();
    List<Member> others =
        network.others().stream().filter(other -> !placement.isReplaced(other.name())).toList();
    BlockingQueue<Optional<ExtentStatResponse>> responses =
        new ArrayBlockingQueue<>(others.size() + 1);
    for (Member other : others) {
      var _ = PeerStats.call(network, other, request).thenAccept(responses::add);
    }
    Map<ExtentId, Long> sizes = new HashMap<>();
    boolean haveAllResponded = true;
    for (int i = 0; i < others.size() && sizes.size() < ids.size(); i++) {
      Optional<ExtentStatResponse> response = take(responses);
      haveAllResponded &= response.isPresent();
      response.ifPresent(stat -> addPresent(ids, stat, sizes));
    }
    if (sizes.size() < ids.size() && !haveAllResponded) {
      throw ErrorCode.UNREACHABLE.exception(
          "no reachable node stores an extent that the write refers to, and a node is unreachable");
    }
    return sizes;
  }

  private static void addPresent(
      List<ExtentId> ids, ExtentStatResponse stat, Map<ExtentId, Long> sizes) {
    for (int i = 0; i < Math.min(ids.size(), stat.getPresentCount()); i++) {
      if (stat.getPresent(i)) {
        sizes.merge(ids.get(i), i < stat.getSizeBytesCount() ? stat.getSizeBytes(i) : 0, Math::max);
      }
    }
  }

  /** Every call has a deadline, so this ends. */
  private static Optional<ExtentStatResponse> take(
      BlockingQueue<Optional<ExtentStatResponse>> responses) {
    try {
      return responses.take();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
  }
}
