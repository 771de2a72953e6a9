package dev.trivet.extents;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.placement.ExtentCapacity;
import dev.trivet.extents.placement.Placement;
import dev.trivet.extents.quorum.Destination;
import dev.trivet.extents.quorum.FramedDestination;
import dev.trivet.extents.quorum.QuorumWrite;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.peer.frames.BufferQuota;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.proto.layout.HolderMap;
import dev.trivet.proto.peer.ExtentDiscardRequest;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.proto.peer.ExtentsGrpc;
import dev.trivet.state.entry.ExtentId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicated extents. Writes go to all holders concurrently and are acknowledged by a majority.
 * Reads use this node's disk or another's.
 *
 * <p>Limits: the number of concurrent uploads is fixed, and each buffers at most 4 MiB of frames. A
 * further upload waits for a permit, and fails with {@code TOO_MANY_REQUESTS} after a timeout. A
 * sender keeps its permit for its following extents, because what it has sent would otherwise be
 * lost. Uploads from slow senders and uploads with all bytes at hand have separate permits, so that
 * the latter do not wait behind the former. So have small uploads, for which commits wait. A
 * limited number of streams may continue after their upload has finished; further nodes fetch the
 * extent later.
 */
public final class QuorumExtents implements ExtentStorage {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumExtents.class);

  // With the small uploads, a third of the writes that a node accepts: three nodes may send to it.
  static final int MAX_STREAMED = 24;
  static final int MAX_PROMPT = 8;
  private static final int MAX_SMALL = 8;

  static final int MAX_BUFFERS = 12;
  private static final int MAX_STRAGGLERS = 32;
  private static final long UPLOAD_TURN_SECONDS = 5;

  /** No command may reference an extent whose upload began longer ago. */
  static final Duration MAX_UPLOAD = Duration.ofMinutes(45);

  /** A node that makes no progress for this long has failed. */
  static final Duration STALL = Duration.ofSeconds(10);

  /** A sender that is idle for this many times {@link #STALL} loses its slot to one that waits. */
  private static final int IDLE_STALLS = 2;

  private final LocalExtents local;
  private final MissingRows missing;
  private final PeerNetwork network;
  private final Placement placement;
  private final PeerReads peerReads;
  private final BooleanSupplier isReconciled;
  private final InstantSource clock;
  private final RandomGenerator random;
  private final Duration stall;
  private final AtomicLong leftOut = new AtomicLong();

  /** The members whose last read failed. Only the first failure of an outage is logged. */
  private final Set<String> unreadable = ConcurrentHashMap.newKeySet();

  private final Semaphore streamed = new Semaphore(MAX_STREAMED, true);
  private final Semaphore prompt = new Semaphore(MAX_PROMPT, true);
  private final Semaphore small = new Semaphore(MAX_SMALL, true);
  private final Semaphore stragglers = new Semaphore(MAX_STRAGGLERS);
  private final BufferQuota buffers = BufferQuota.large(MAX_BUFFERS);

  /**
   * Opens nothing. The caller owns the arguments, which must outlive this object.
   *
   * @param isReconciled whether the table of missing extents is complete
   * @param random generates ids; must never repeat, even after a restart
   */
  public QuorumExtents(
      LocalExtents local,
      Placement placement,
      BooleanSupplier isReconciled,
      InstantSource clock,
      RandomGenerator random) {
    this(local, placement, isReconciled, clock, random, STALL);
  }

  QuorumExtents(
      LocalExtents local,
      Placement placement,
      BooleanSupplier isReconciled,
      InstantSource clock,
      RandomGenerator random,
      Duration stall) {
    this.placement = placement;
    this.local = local;
    this.missing = new MissingRows(local, placement);
    this.network = placement.network();
    this.peerReads = new PeerReads(network, stall);
    this.isReconciled = isReconciled;
    this.stall = stall;
    this.clock = clock;
    this.random = random;
  }

  @Override
  public Upload begin() {
    return begin(takeTurn(streamed));
  }

  @Override
  public Upload beginSized(long sizeBytes) {
    return begin(takeTurn(streamed), false, sizeBytes);
  }

  @Override
  public Upload beginPrompt() {
    return begin(takeTurn(prompt));
  }

  @Override
  public Upload beginSmall() {
    return begin(takeTurn(small));
  }

  @Override
  public void giveWay() {
    local.priority().giveWay();
  }

  @Override
  public Upload beginInReserve() {
    return begin(takeTurn(prompt), true, 0);
  }

  Upload begin(UploadPermit uploadPermit) {
    return begin(uploadPermit, false, 0);
  }

  /** Starts an upload, or releases the permit if that fails. */
  private Upload begin(UploadPermit uploadPermit, boolean mayUseReserve, long sizeBytes) {
    boolean isBegun = false;
    try {
      Placement.Target target = placement.choose(sizeBytes, random);
      List<Destination> destinations = new ArrayList<>();
      if (target.includes(network.self())) {
        destinations.add(new LocalDestination(local, network.self().name(), network.isSelfVoter()));
      }
      for (Member other : network.others()) {
        if (target.includes(other)) {
          destinations.add(new FramedDestination(network, other, stall));
        }
      }
      ExtentHeader header =
          ExtentHeader.newBuilder()
              .setId(target.id().toByteString())
              .setBeganMillis(Math.max(missing.logTime(), clock.millis()))
              .setMayUseReserve(mayUseReserve)
              .build();
      UploadDeadline deadline =
          new UploadDeadline(MAX_UPLOAD, stall.multipliedBy(IDLE_STALLS), uploadPermit::isWanted);
      QuorumWrite quorumWrite =
          QuorumWrite.start(
              destinations,
              target.partition(),
              header,
              deadline::leftNanos,
              stragglers,
              uploadPermit::end);
      isBegun = true;
      return new QuorumUpload(
          header, target.roomBytes(), quorumWrite, uploadPermit, deadline, this);
    } finally {
      if (!isBegun) {
        uploadPermit.end();
      }
    }
  }

  @Override
  public void read(ExtentId id, long offset, long length, Sink sink) {
    if (length == 0) {
      return;
    }
    Delivery delivery = new Delivery(sink, offset);
    long end = offset + length;
    List<Failure> failures = new ArrayList<>();
    try {
      // If all copies are damaged, read each up to its bad block and continue with the next.
      long before;
      do {
        before = delivery.next;
        failures.clear();
        boolean isWhole = local.isHere(id);
        if (!isWhole && placement.wasHeldHere(id)) {
          local.noteSought(id);
        }
        if ((isWhole && readHere(id, delivery, end, failures))
            || delivery.next == end
            || readElsewhere(id, delivery, end, failures)
            || ((!isWhole || !local.isHere(id)) && readHere(id, delivery, end, failures))) {
          return;
        }
      } while (delivery.next > before);
    } catch (ConsumerFailed e) {
      throw e.failure;
    }
    if (placement.awaitsHolderOf(id)) {
      failures.add(new Failure("a holder has not rejoined the cluster", false));
    }
    // An extent without references was freed during the read, and a retry finds its successor.
    if (failures.stream().allMatch(Failure::lacksCopy) && missing.referencedSize(id) != null) {
      throw ErrorCode.DATA_LOST.exception(
          "the data is lost: every member responded, and none has an intact copy of extent " + id);
    }
    throw ErrorCode.EXTENT_UNAVAILABLE.exception(
        "extent %s could be read from no node: %s"
            .formatted(id, failures.stream().map(Failure::text).collect(joining("; "))));
  }

  @Override
  public void readInto(ExtentId id, long offset, ByteBuffer target) {
    int start = target.position();
    try {
      var _ =
          local.readCached(
              id,
              reader -> {
                reader.readInto(offset, target);
                return true;
              });
    } catch (TrivetException _) {
      // The general path tries the other nodes, and reports the failure.
      ExtentStorage.super.readInto(id, offset, target.position(start));
    }
  }

  @Override
  public Hold hold(List<ExtentId> ids) {
    return local.hold(ids);
  }

  @Override
  public Hold holdEpoch() {
    return placement.pin()::close;
  }

  @Override
  public long oldestUploadEpoch() {
    return placement.oldestUploadEpoch();
  }

  @Override
  public @Nullable ExtentCapacity spreadRoom() {
    return placement.clusterRoom();
  }

  @Override
  public ExtentCapacity fullestRoom() {
    return placement.fullestRoom();
  }

  @Override
  public Set<ExtentId> damaged() {
    Set<ExtentId> damaged = new HashSet<>(placement.damagedElsewhere());
    local.damaged().stream().limit(ExtentService.MAX_STAT_IDS).forEach(damaged::add);
    return damaged;
  }

  @Override
  public Map<ExtentId, Long> sizes(Set<ExtentId> ids) {
    Map<ExtentId, Long> sizes = new ExtentLocator(local, placement).sizes(ids);
    if (ids.stream().anyMatch(id -> !sizes.containsKey(id) && placement.awaitsHolderOf(id))) {
      throw ErrorCode.UNREACHABLE.exception(
          "no member stores an extent, and one of its holders has not rejoined the cluster");
    }
    return sizes;
  }

  @Override
  public boolean isAnyStored(List<ExtentId> ids) {
    return new ExtentLocator(local, placement).isAnyStored(ids);
  }

  @Override
  public void discard(List<ExtentId> ids) {
    // A new thread also leaves the gRPC context of the upload, which may be cancelled.
    Thread.ofVirtual().name("extent-discard").start(() -> ids.forEach(this::discard));
  }

  private void discard(ExtentId id) {
    ExtentDiscardRequest request =
        ExtentDiscardRequest.newBuilder().setId(id.toByteString()).build();
    try {
      for (Member other : network.others()) {
        var _ =
            ExtentsGrpc.newFutureStub(network.channel(other))
                .withDeadlineAfter(stall.toMillis(), TimeUnit.MILLISECONDS)
                .discard(request);
      }
      local.delete(id);
    } catch (TrivetException e) {
      LOG.debug("extent {} is left to the sweeper", id, e);
    }
  }

  @Override
  public long missingCount() {
    // Read first: the table must already have been complete when it was counted.
    boolean isComplete = isReconciled.getAsBoolean();
    long count = missing.count();
    return isComplete ? count : Math.max(1, count);
  }

  @Override
  public Predicate<ExtentId> share() {
    BitSet held = placement.heldPartitions();
    return id -> held.get(id.partition());
  }

  @Override
  public HolderMap holderMap() {
    return placement.holderMap();
  }

  @Override
  public boolean isHere(ExtentId id) {
    return local.isHere(id);
  }

  @Override
  public Set<ExtentId> presentAmong(List<ExtentId> ids) {
    return local.presentAmong(ids);
  }

  @Override
  public long damagedCount() {
    return local.damagedCount();
  }

  /**
   * The number of copies that finished uploads skipped since startup. Their nodes fetch them later.
   */
  public long leftOutCount() {
    return leftOut.get();
  }

  /** For the chunks that uploads are filling or have queued. */
  BufferQuota buffers() {
    return buffers;
  }

  void noteLeftOut(int copies) {
    leftOut.addAndGet(copies);
  }

  /** Reads the local copy, or a damaged one up to its next bad block. */
  private boolean readHere(ExtentId id, Delivery delivery, long end, List<Failure> failures) {
    try {
      return local.readCached(
          id,
          reader -> {
            reader.read(delivery.next, end - delivery.next, delivery);
            return true;
          });
    } catch (TrivetException e) {
      note(network.self(), id, e, failures);
      return false;
    }
  }

  private boolean readElsewhere(ExtentId id, Delivery delivery, long end, List<Failure> failures) {
    for (Member holder : placement.sources(id)) {
      try {
        peerReads.read(holder, id, delivery.next, end - delivery.next, delivery);
        if (unreadable.remove(holder.name())) {
          LOG.info("extents can be read from {} again", holder.name());
        }
        return true;
      } catch (TrivetException e) {
        if (delivery.next == end) {
          // Only the call's final status was lost. A length of 0 would ask the next node for
          // everything.
          return true;
        }
        note(holder, id, e, failures);
      }
    }
    return false;
  }

  private void note(Member holder, ExtentId id, TrivetException failure, List<Failure> failures) {
    if (failure.code() == ErrorCode.INVALID_RANGE) {
      throw failure;
    }
    boolean isOutage = failure.code() != ErrorCode.DATA_CORRUPT && !holder.equals(network.self());
    if (failure.code() != ErrorCode.EXTENT_UNAVAILABLE
        && (!isOutage || unreadable.add(holder.name()))) {
      LOG.warn("extent {} could not be read from {}: {}", id, holder.name(), failure.getMessage());
    }
    boolean lacksCopy =
        failure.code() == ErrorCode.EXTENT_UNAVAILABLE || failure.code() == ErrorCode.DATA_CORRUPT;
    failures.add(new Failure(holder.name() + ": " + failure.getMessage(), lacksCopy));
  }

  private UploadPermit takeTurn(Semaphore permits) {
    boolean isTaken;
    try {
      isTaken = permits.tryAcquire(UPLOAD_TURN_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
    if (!isTaken) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception();
    }
    return new UploadPermit(permits, placement.pin());
  }

  /**
   * Why one node did not supply a range.
   *
   * @param lacksCopy the node responded that its copy is absent or damaged
   */
  private record Failure(String text, boolean lacksCopy) {}

  /** Wraps the caller's sink and tracks its position. Its failures are not attributed to a node. */
  private static final class Delivery implements Sink {
    private final Sink sink;
    private long next;

    Delivery(Sink sink, long next) {
      this.sink = sink;
      this.next = next;
    }

    @Override
    public void accept(ByteString bytes) {
      try {
        sink.accept(bytes);
      } catch (RuntimeException e) {
        throw new ConsumerFailed(e);
      }
      next += bytes.size();
    }
  }

  private static final class ConsumerFailed extends RuntimeException {
    private static final long serialVersionUID = 1;

    final RuntimeException failure;

    ConsumerFailed(RuntimeException failure) {
      super(failure);
      this.failure = failure;
    }
  }
}
