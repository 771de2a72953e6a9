package dev.trivet.chaos.environment;

import dev.trivet.client.TrivetClient;
import dev.trivet.proto.etcd.HashKVRequest;
import dev.trivet.proto.etcd.HashKVResponse;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import dev.trivet.proto.etcd.StatusRequest;
import dev.trivet.proto.etcd.StatusResponse;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Queries the status of nodes through etcd's API. */
public final class NodeStatus {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private NodeStatus() {}

  /** The status of the node at an address; empty if it does not respond. */
  public static Optional<StatusResponse> at(String endpoint) {
    return ask(endpoint, TIMEOUT, stub -> stub.status(StatusRequest.getDefaultInstance()));
  }

  /**
   * The hash of the keys that the node at an address has at a revision, 0 for its newest. Empty if
   * it does not respond within the timeout, or does not have that revision.
   */
  public static Optional<HashKVResponse> hash(String endpoint, long revision, Duration timeout) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    return ask(endpoint, timeout, stub -> stub.hashKV(request));
  }

  private static <A> Optional<A> ask(
      String endpoint,
      Duration timeout,
      Function<MaintenanceGrpc.MaintenanceBlockingStub, A> request) {
    try (TrivetClient client = Clusters.connect(List.of(endpoint))) {
      return Optional.of(
          request.apply(
              MaintenanceGrpc.newBlockingStub(client.channel()).withDeadlineAfter(timeout)));
    } catch (StatusRuntimeException _) {
      return Optional.empty();
    }
  }

  /** Whether a node reports itself as leader. */
  public static boolean leads(StatusResponse status) {
    return status.getLeader() == status.getHeader().getMemberId();
  }
}
