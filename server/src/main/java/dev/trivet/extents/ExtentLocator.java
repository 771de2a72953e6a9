package dev.trivet.extents;

import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.ExtentStatRequest;
import dev.trivet.proto.peer.ExtentStatResponse;
import dev.trivet.proto.peer.ExtentsGrpc;
import dev.trivet.state.entry.ExtentId;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/** Finds out whether any node stores an extent, and its size. Thread-safe. */
final class ExtentLocator {
  private static final long STAT_SECONDS = 3;

  private final LocalExtents local;
  private final PeerNetwork network;

  ExtentLocator(LocalExtents local, PeerNetwork network) {
    this.local = local;
    this.network = network;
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

  /** Asks all at once, and does not wait for the slow ones once every extent is found. */
  private Map<ExtentId, Long> askOthers(List<ExtentId> ids) {
    ExtentStatRequest request =
        ExtentStatRequest.newBuilder()
            .setWithSizes(true)
            .addAllIds(ids.stream().map(ExtentId::toByteString).toList())
            .build();
    List<Member> others = network.others();
    BlockingQueue<Optional<ExtentStatResponse>> responses =
        new ArrayBlockingQueue<>(others.size() + 1);
    for (Member other : others) {
      ExtentsGrpc.newStub(network.channel(other))
          .withDeadlineAfter(STAT_SECONDS, TimeUnit.SECONDS)
          .stat(request, new Collector(responses));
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

  /** Adds one element when its call ends: the response, or nothing after a failure. */
  private static final class Collector implements StreamObserver<ExtentStatResponse> {
    private final BlockingQueue<Optional<ExtentStatResponse>> responses;
    private Optional<ExtentStatResponse> response = Optional.empty();

    Collector(BlockingQueue<Optional<ExtentStatResponse>> responses) {
      this.responses = responses;
    }

    @Override
    public void onNext(ExtentStatResponse value) {
      response = Optional.of(value);
    }

    @Override
    public void onError(Throwable failure) {
      responses.add(response);
    }

    @Override
    public void onCompleted() {
      responses.add(response);
    }
  }
}
