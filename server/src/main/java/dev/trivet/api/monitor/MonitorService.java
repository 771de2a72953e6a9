package dev.trivet.api.monitor;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.edge.Calls;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.monitor.Activity;
import dev.trivet.proto.monitor.Event;
import dev.trivet.proto.monitor.GetDiagnosticsRequest;
import dev.trivet.proto.monitor.GetDiagnosticsResponse;
import dev.trivet.proto.monitor.GetEventsRequest;
import dev.trivet.proto.monitor.GetEventsResponse;
import dev.trivet.proto.monitor.GetHistoryRequest;
import dev.trivet.proto.monitor.GetHistoryResponse;
import dev.trivet.proto.monitor.MonitorGrpc;
import dev.trivet.proto.monitor.NodeHistory;
import dev.trivet.proto.monitor.Sample;
import dev.trivet.state.auth.StorageAccess;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the recent activity of all members to clients. Runs on virtual threads. */
final class MonitorService extends MonitorGrpc.MonitorImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(MonitorService.class);
  private static final Duration PEER_DEADLINE = Duration.ofSeconds(1);

  /** A node's first scrape loads the Prometheus client. */
  private static final Duration SCRAPE_DEADLINE = Duration.ofSeconds(10);

  private static final int MAX_RESPONSE_BYTES = 16 << 20;

  private final RecentActivity own;
  private final PeerNetwork peers;
  private final Store store;
  private final AuthInterceptor auth;

  /** A response can take megabytes. */
  private final Semaphore responses = new Semaphore(4, true);

  MonitorService(RecentActivity own, PeerNetwork peers, Store store, AuthInterceptor auth) {
    this.own = own;
    this.peers = peers;
    this.store = store;
    this.auth = auth;
  }

  @Override
  public void getHistory(GetHistoryRequest request, StreamObserver<GetHistoryResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          Calls.acquire(responses, 1);
          try {
            return history(request);
          } finally {
            responses.release();
          }
        });
  }

  private GetHistoryResponse history(GetHistoryRequest request) {
    List<NodeHistory> nodes = new ArrayList<>(own.history(request).getNodesList());
    fromPeers(stub -> stub.getHistory(request)).forEach(each -> nodes.addAll(each.getNodesList()));
    nodes.sort(Comparator.comparing(NodeHistory::getNode));
    try (ReadView view = store.view()) {
      if (!auth.caller().seesAllStatus(view)) {
        StorageAccess access = auth.caller().storage(view);
        Predicate<Activity> volumes = cached(name -> mayReadVolume(access, view, name));
        Predicate<Activity> buckets = cached(name -> mayReadBucket(access, view, name));
        nodes.replaceAll(node -> filtered(node, volumes, buckets));
      }
    }
    return GetHistoryResponse.newBuilder().addAllNodes(nodes).build();
  }

  private static boolean mayReadVolume(StorageAccess access, Rows rows, String name) {
    VolumeRecord volume = VolumeQueries.volume(rows, name);
    return volume != null && access.mayRead(volume);
  }

  private static boolean mayReadBucket(StorageAccess access, Rows rows, String name) {
    BucketRecord bucket = ObjectQueries.bucket(rows, name);
    return bucket != null && access.mayRead(bucket);
  }

  private static Predicate<Activity> cached(Predicate<String> mayRead) {
    Map<String, Boolean> known = new HashMap<>();
    return activity -> known.computeIfAbsent(activity.getName(), mayRead::test);
  }

  private static NodeHistory filtered(
      NodeHistory node, Predicate<Activity> volumes, Predicate<Activity> buckets) {
    NodeHistory.Builder result = node.toBuilder().clearSamples();
    for (Sample sample : node.getSamplesList()) {
      result.addSamples(
          sample.toBuilder()
              .clearVolumes()
              .addAllVolumes(sample.getVolumesList().stream().filter(volumes).toList())
              .clearBuckets()
              .addAllBuckets(sample.getBucketsList().stream().filter(buckets).toList()));
    }
    return result.build();
  }

  @Override
  public void getEvents(GetEventsRequest request, StreamObserver<GetEventsResponse> observer) {
    Calls.answer(observer, () -> request.getAudit() ? audit(request) : own.events(request));
  }

  private GetEventsResponse audit(GetEventsRequest request) {
    auth.caller().requireRoot();
    List<Event> all = new ArrayList<>(own.events(request).getEventsList());
    fromPeers(stub -> stub.getEvents(request)).forEach(each -> all.addAll(each.getEventsList()));
    all.sort(Comparator.comparingLong(Event::getTimeMillis).reversed());
    return GetEventsResponse.newBuilder().addAllEvents(RecentActivity.latestAudit(all)).build();
  }

  @Override
  public void getDiagnostics(
      GetDiagnosticsRequest request, StreamObserver<GetDiagnosticsResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          auth.caller().requireViewer();
          GetDiagnosticsResponse.Builder all = own.diagnostics().toBuilder();
          fromPeers(stub -> stub.withDeadlineAfter(SCRAPE_DEADLINE).getDiagnostics(request))
              .forEach(all::mergeFrom);
          return all.build();
        });
  }

  /** Leaves out members that are down, or that run a version without this service. */
  private <A> List<A> fromPeers(Function<MonitorGrpc.MonitorFutureStub, Future<A>> call) {
    List<Future<A>> calls =
        peers.others().stream()
            .map(member ->
                MonitorGrpc.newFutureStub(peers.channel(member))
                    .withDeadlineAfter(PEER_DEADLINE)
                    .withMaxInboundMessageSize(MAX_RESPONSE_BYTES))
            .map(call)
            .toList();
    List<A> received = new ArrayList<>();
    for (Future<A> each : calls) {
      try {
        received.add(Uninterruptibles.getUninterruptibly(each));
      } catch (ExecutionException e) {
        LOG.debug("a member did not respond", e);
      }
    }
    return received;
  }
}
