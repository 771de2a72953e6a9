package dev.trivet.client.internal.routing;

import dev.trivet.client.internal.threads.BackgroundThreads;
import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import io.grpc.SynchronizationContext.ScheduledHandle;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives the load balancer one address group per endpoint, tagged with the endpoint as it was
 * configured. Names are resolved again after a lost connection, and every few seconds while one is
 * unknown, because a node may get its DNS name late. A name keeps its last addresses if a lookup
 * fails.
 *
 * <p>Confined to the channel's synchronization context; lookups run on their own threads.
 */
final class EndpointResolver extends NameResolver {
  /** "host:port" as it was configured. */
  @EquivalentAddressGroup.Attr
  static final Attributes.Key<String> ENDPOINT = Attributes.Key.create("trivet-endpoint");

  private static final long UNKNOWN_SECONDS = 5;

  private final List<Endpoint> configured;
  private final @Nullable MemberDiscovery discovery;
  private final SynchronizationContext context;
  private final ScheduledExecutorService timer;
  private final Executor lookups = task -> BackgroundThreads.named("trivet-resolve").start(task);
  private Listener2 listener = new NoListener();
  private final Map<Endpoint, List<SocketAddress>> known = new HashMap<>();
  private @Nullable ScheduledHandle next;

  /** The configured and the discovered ones. Does not change during a lookup. */
  private List<Endpoint> endpoints;

  private boolean lookingUp;
  private boolean stopped;

  EndpointResolver(List<Endpoint> endpoints, NameResolver.Args args) {
    this.configured = List.copyOf(endpoints);
    this.endpoints = configured;
    this.discovery = args.getArg(MemberDiscovery.ARGUMENT);
    this.context = args.getSynchronizationContext();
    this.timer = args.getScheduledExecutorService();
  }

  @Override
  public String getServiceAuthority() {
    return configured.getFirst().toString();
  }

  @Override
  public void start(Listener2 channel) {
    listener = channel;
    if (discovery != null) {
      discovery.onChange(() -> context.execute(this::refresh));
    }
    refresh();
  }

  @Override
  public void refresh() {
    if (lookingUp || stopped) {
      return;
    }
    lookingUp = true;
    endpoints = wanted();
    cancelNext();
    lookups.execute(() -> {
      Map<Endpoint, List<SocketAddress>> found = lookUp();
      context.execute(() -> publish(found));
    });
  }

  private Map<Endpoint, List<SocketAddress>> lookUp() {
    Map<Endpoint, List<SocketAddress>> found = new HashMap<>();
    for (Endpoint endpoint : endpoints) {
      try {
        found.put(endpoint, endpoint.resolve());
      } catch (UnknownHostException _) {
        // The endpoint is left out of the result.
      }
    }
    return found;
  }

  private void publish(Map<Endpoint, List<SocketAddress>> found) {
    lookingUp = false;
    if (stopped) {
      return;
    }
    known.putAll(found);
    known.keySet().retainAll(endpoints);
    if (!found.keySet().containsAll(endpoints)) {
      next = context.schedule(this::refresh, UNKNOWN_SECONDS, TimeUnit.SECONDS, timer);
    }
    listener.onResult2(
        ResolutionResult.newBuilder()
            .setAddressesOrError(
                known.isEmpty()
                    ? StatusOr.fromStatus(
                        Status.UNAVAILABLE.withDescription("cannot resolve any of " + hosts()))
                    : StatusOr.fromValue(groups()))
            .build());
    if (!endpoints.equals(wanted())) {
      refresh();
    }
  }

  private List<Endpoint> wanted() {
    return discovery == null
        ? configured
        : Stream.concat(configured.stream(), discovery.added().stream()).toList();
  }

  private List<String> hosts() {
    return endpoints.stream().map(Endpoint::host).toList();
  }

  private List<EquivalentAddressGroup> groups() {
    List<EquivalentAddressGroup> groups = new ArrayList<>();
    for (Endpoint endpoint : endpoints) {
      List<SocketAddress> addresses = known.get(endpoint);
      if (addresses != null) {
        groups.add(
            new EquivalentAddressGroup(
                addresses,
                Attributes.newBuilder()
                    .set(ENDPOINT, endpoint.toString())
                    // A certificate must be for the host that is called, not for the first one.
                    .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, endpoint.toString())
                    .build()));
      }
    }
    return groups;
  }

  private void cancelNext() {
    if (next != null) {
      next.cancel();
      next = null;
    }
  }

  @Override
  public void shutdown() {
    stopped = true;
    cancelNext();
  }

  /** A placeholder until the channel has started this resolver. */
  private static final class NoListener extends Listener2 {
    @Override
    public void onResult(ResolutionResult result) {}

    @Override
    public void onError(Status error) {}
  }
}
