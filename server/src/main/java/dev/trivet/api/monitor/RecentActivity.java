package dev.trivet.api.monitor;

import com.google.common.collect.EvictingQueue;
import dev.trivet.api.audit.AuditLog;
import dev.trivet.api.edge.Calls;
import dev.trivet.proto.monitor.AuditEntry;
import dev.trivet.proto.monitor.Event;
import dev.trivet.proto.monitor.GetDiagnosticsRequest;
import dev.trivet.proto.monitor.GetDiagnosticsResponse;
import dev.trivet.proto.monitor.GetEventsRequest;
import dev.trivet.proto.monitor.GetEventsResponse;
import dev.trivet.proto.monitor.GetHistoryRequest;
import dev.trivet.proto.monitor.GetHistoryResponse;
import dev.trivet.proto.monitor.MonitorGrpc;
import dev.trivet.proto.monitor.NodeDiagnostics;
import dev.trivet.proto.monitor.NodeHistory;
import dev.trivet.proto.monitor.Sample;
import io.grpc.stub.StreamObserver;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * This node's latest samples, events and audit entries, which it also serves to its peers. Audit
 * entries have a list of their own, so that they cannot displace an election, and changes of access
 * another, so that routine work cannot displace them. Thread-safe.
 */
public final class RecentActivity extends MonitorGrpc.MonitorImplBase {
  static final int MAX_SAMPLES = 720;
  static final int MAX_EVENTS = 200;

  private final String node;
  private final InstantSource clock;
  private final Queue<Sample> samples = EvictingQueue.create(MAX_SAMPLES);
  private final Queue<Event> events = EvictingQueue.create(MAX_EVENTS);
  private final Queue<Numbered> audit = EvictingQueue.create(MAX_EVENTS);
  private final Queue<Numbered> accessAudit = EvictingQueue.create(MAX_EVENTS);
  private long auditCount;

  /** The number keeps the entries of both lists in order. */
  private record Numbered(long number, Event event) {}

  /** The peer port opens before the API, which supplies these. */
  private volatile Supplier<NodeDiagnostics.Builder> metricsAndSettings =
      NodeDiagnostics::newBuilder;

  public RecentActivity(String node, InstantSource clock) {
    this.node = node;
    this.clock = clock;
  }

  synchronized void addSample(Sample sample) {
    samples.add(sample);
  }

  synchronized void addEvent(Event.Kind kind, String text) {
    events.add(event(kind, text).build());
  }

  synchronized void addAudit(AuditEntry entry) {
    Event event = event(Event.Kind.AUDIT, AuditLog.text(entry)).setAudit(entry).build();
    (AuditLog.changesAccess(entry) ? accessAudit : audit).add(new Numbered(auditCount++, event));
  }

  private synchronized List<Event> auditEvents() {
    return Stream.concat(audit.stream(), accessAudit.stream())
        .sorted(Comparator.comparingLong(Numbered::number))
        .map(Numbered::event)
        .toList();
  }

  /**
   * The latest changes of access and the latest other entries, of a list that has the newest first.
   */
  static List<Event> latestAudit(List<Event> entries) {
    List<Event> latest = new ArrayList<>();
    int changes = 0;
    int others = 0;
    for (Event entry : entries) {
      int rank = AuditLog.changesAccess(entry.getAudit()) ? ++changes : ++others;
      if (rank <= MAX_EVENTS) {
        latest.add(entry);
      }
    }
    return latest;
  }

  private Event.Builder event(Event.Kind kind, String text) {
    return Event.newBuilder()
        .setTimeMillis(clock.millis())
        .setNode(node)
        .setKind(kind)
        .setText(text);
  }

  /** Oldest first. */
  synchronized List<Sample> samples(long afterMillis) {
    return samples.stream().filter(sample -> sample.getTimeMillis() > afterMillis).toList();
  }

  GetHistoryResponse history(GetHistoryRequest request) {
    return GetHistoryResponse.newBuilder()
        .addNodes(
            NodeHistory.newBuilder().setNode(node).addAllSamples(samples(request.getAfterMillis())))
        .build();
  }

  synchronized GetEventsResponse events(GetEventsRequest request) {
    return GetEventsResponse.newBuilder()
        .addAllEvents((request.getAudit() ? auditEvents() : List.copyOf(events)).reversed())
        .build();
  }

  void diagnoseWith(Supplier<NodeDiagnostics.Builder> source) {
    metricsAndSettings = source;
  }

  /** May block. */
  GetDiagnosticsResponse diagnostics() {
    return GetDiagnosticsResponse.newBuilder()
        .addNodes(
            metricsAndSettings
                .get()
                .setNode(node)
                .addAllEvents(events(GetEventsRequest.getDefaultInstance()).getEventsList()))
        .build();
  }

  @Override
  public void getDiagnostics(
      GetDiagnosticsRequest request, StreamObserver<GetDiagnosticsResponse> observer) {
    // The peer port calls this on an event loop.
    Calls.ASIDE.execute(() -> Calls.answer(observer, this::diagnostics));
  }

  @Override
  public void getHistory(GetHistoryRequest request, StreamObserver<GetHistoryResponse> observer) {
    Calls.ASIDE.execute(() -> Calls.answer(observer, () -> history(request)));
  }

  @Override
  public void getEvents(GetEventsRequest request, StreamObserver<GetEventsResponse> observer) {
    Calls.answer(observer, () -> events(request));
  }
}
