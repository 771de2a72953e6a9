package dev.trivet.files.session;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.session.ClientSession;
import dev.trivet.client.internal.session.FramedTransport;
import dev.trivet.client.internal.session.SessionClock;
import dev.trivet.client.internal.session.SessionGrant;
import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.client.internal.session.SessionTransport;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.data.CallActivity;
import dev.trivet.files.data.DataPath;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.queue.SyncCounts;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.log.LeaseTerms;
import dev.trivet.proto.log.SessionRecord;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The session of a mount: it waits through outages, and reads and uploads on a {@link DataPath}.
 */
public final class VolumeSession extends ClientSession {
  /**
   * How much earlier the session expires here than on the cluster, for the kernel's caches to end.
   */
  public static final Duration MARGIN = Duration.ofSeconds(FileSystem.CACHE_SECONDS);

  /**
   * How long a mount keeps its volume from competitors during a handover and after an outage. The
   * system property is for tests.
   */
  public static final Duration TIME_TO_LIVE =
      Duration.ofSeconds(Integer.getInteger("trivet.session-seconds", 15));

  private static final Duration SHORTEST_LEASE = Duration.ofSeconds(5);

  /** Lets the data path route the calls that block. */
  private record NearestFirst(DataPath data, SessionTransport transport)
      implements SessionTransport {
    @Override
    public <Q, A> A call(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
      return data.call(method, request, options);
    }

    @Override
    public boolean canBegin() {
      return transport.canBegin();
    }

    @Override
    public <Q, A> Supplier<A> begin(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
      return transport.begin(method, request, options);
    }
  }

  private final DataPath data;
  private final LongSupplier nanoTime;
  private final @Nullable FrameClient frames;
  private final SyncCounts syncs = new SyncCounts();

  private VolumeSession(
      Channel channel,
      SessionGrant grant,
      DataPath data,
      SessionTransport transport,
      SessionRetries retries,
      LongSupplier nanoTime) {
    super(channel, grant, new NearestFirst(data, transport), retries);
    this.nanoTime = nanoTime;
    this.data = data;
    this.frames = FrameClient.of(channel);
  }

  /** Attaches to a volume for exclusive use, even if it is shared. */
  public static VolumeSession open(
      Channel channel, String volume, String holder, Duration timeToLive, LongSupplier nanoTime) {
    return open(channel, request(volume, holder, timeToLive), nanoTime);
  }

  /** As {@link #open}, but joins the other mounts if the volume is shared. */
  public static VolumeSession openOrJoin(
      Channel channel, String volume, String holder, Duration timeToLive, LongSupplier nanoTime) {
    return open(channel, request(volume, holder, timeToLive).setCanShare(true), nanoTime);
  }

  public static VolumeSession open(
      Channel channel, OpenSessionRequest.Builder request, LongSupplier nanoTime) {
    return open(channel, request, Duration.ZERO, nanoTime);
  }

  /** Retries for the session's TTL or for the timeout, whichever is longer. */
  public static VolumeSession open(
      Channel channel,
      OpenSessionRequest.Builder request,
      Duration timeout,
      LongSupplier nanoTime) {
    Duration least = MARGIN.plusMillis(request.getTtlMillis());
    Duration limit = timeout.compareTo(least) > 0 ? timeout : least;
    return start(channel, SessionGrant.open(channel, request.build(), limit, nanoTime), nanoTime);
  }

  /** Retries a transient failure for as long as the caller wants. */
  public static VolumeSession open(
      Channel channel,
      OpenSessionRequest.Builder request,
      Predicate<TrivetException> wantsRetry,
      LongSupplier nanoTime) {
    return start(
        channel, SessionGrant.open(channel, request.build(), wantsRetry, nanoTime), nanoTime);
  }

  /** Starts the request for a session with a lease. */
  public static OpenSessionRequest.Builder request(
      String volume, String holder, Duration timeToLive) {
    return SessionGrant.request(volume, holder, timeToLive)
        .setLease(lease(timeToLive))
        .setCanDelegate(true)
        .setCanReportLocks(true);
  }

  private static LeaseTerms.Builder lease(Duration timeToLive) {
    long millis = Math.max(timeToLive.toMillis() / 3, SHORTEST_LEASE.toMillis());
    return LeaseTerms.newBuilder().setMillis(Math.min(millis, timeToLive.toMillis()));
  }

  /**
   * Continues the session of another process, as {@link SessionGrant#resume}.
   *
   * @param lastMutation at least the number of that process's last mutation, and higher for each
   *     process
   */
  public static VolumeSession resume(
      Channel channel, long sessionId, long lastMutation, LongSupplier nanoTime) {
    LeaseTerms terms = lease(TIME_TO_LIVE).setIsResumable(true).setResumption(lastMutation).build();
    VolumeSession session =
        start(channel, SessionGrant.resume(channel, sessionId, terms, nanoTime), nanoTime);
    session.calls().continueAfter(lastMutation);
    return session;
  }

  private static VolumeSession start(Channel channel, SessionGrant grant, LongSupplier nanoTime) {
    SessionRecord record = grant.session();
    SessionClock clock = grant.newClock(nanoTime, MARGIN);
    SessionTransport transport = FramedTransport.over(channel, clock::isOver);
    // A writer can end a read-only session at any time.
    DataPath data =
        new DataPath(
            channel,
            transport,
            record.getSessionId(),
            () -> !record.getIsReadOnly() && clock.isCertain());
    SessionEvents events = new SessionEvents(record.getVolume(), data);
    // Retry timeouts use the programs' clock, which stops while the machine is suspended.
    SessionRetries retries =
        new SessionRetries(clock, SessionRetries.Mode.WAIT, events, System::nanoTime);
    VolumeSession session = new VolumeSession(channel, grant, data, transport, retries, nanoTime);
    session.start();
    return session;
  }

  /** As {@link DataPath#read}, with retries. */
  public int read(long inode, long offset, ByteBuffer target) {
    return calls().retry("ReadFile", _ -> data.read(inode, offset, target));
  }

  /** As {@link DataPath#upload}, with retries. */
  public WriteExtentResponse upload(List<ByteBuffer> content) {
    calls().requireWritable();
    return calls().retry("WriteExtent", _ -> data.upload(content));
  }

  /** As {@link DataPath#changed}. */
  public void changed(List<Long> inodes, long logIndex) {
    data.changed(inodes, logIndex);
  }

  /** As {@link DataPath#cacheContent}. */
  void cacheContent(long inode, long logIndex, ByteString content) {
    data.cacheContent(inode, logIndex, content);
  }

  /** Null if the channel offers no framed connections. */
  public @Nullable FrameClient frames() {
    return frames;
  }

  public SyncCounts syncs() {
    return syncs;
  }

  public CallActivity activity() {
    return data.activity();
  }

  long nanoTime() {
    return nanoTime.getAsLong();
  }
}
