package dev.trivet.mount;

import static dev.trivet.mount.DelegationInvariant.ENDS_BY_RETURN_OR_REPLAY;
import static dev.trivet.mount.DelegationInvariant.OWNER_IS_ONLY_USER;
import static org.awaitility.Awaitility.await;

import dev.trivet.files.session.VolumeSession;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.sharing.ChangeFeed;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The mounts of a new delegated volume, on a network that loses and delays responses. No other test
 * may use the node meanwhile, because this moves its clock.
 */
final class DelegatingMounts implements AutoCloseable {
  /** Long enough that only skipped time lets it run out. */
  private static final Duration LEASE = Duration.ofSeconds(50);

  /** Longer than a claim takes that does not wait. */
  private static final Duration FEED_DELAY = Duration.ofMillis(40);

  final InProcessNode node;
  final String volume;
  final DelegationMonitor monitor = new DelegationMonitor();

  /** Runs before any mount sends a mutation, and may block. */
  volatile Consumer<MutateRequest> beforeMutate = _ -> {};

  /** Whether all changes of other mounts arrive late. Their offers always do. */
  volatile boolean delaysAllChanges;

  private final Map<SharingMount, DelegationMonitor.Account> accounts = new LinkedHashMap<>();

  DelegatingMounts(InProcessNode node) {
    this.node = node;
    this.volume = node.newSharedVolume(Sharing.SHARING_DELEGATED);
  }

  /** The live mounts, oldest first. */
  List<SharingMount> all() {
    return List.copyOf(accounts.keySet());
  }

  /**
   * @param isOld whether the mount lacks the capability to delegate, as one of release 0.3.0 does
   */
  void add(long seed, boolean isOld) {
    Random faults = new Random(new SplittableRandom(seed).nextLong());
    long cacheBytes = faults.nextInt(4) == 0 ? 2000 : 1 << 20;
    DelegationMonitor.Account account = monitor.new Account();
    FaultyChannel channel = new FaultyChannel(node.client().channel());
    channel.losesResponse = () -> faults.nextInt(30) == 0;
    channel.beforeMutate =
        request -> {
          account.sending(request, node.loneSession(volume) == request.getSessionId());
          beforeMutate.accept(request);
          return request;
        };
    channel.beforeUpdate = account::updating;
    channel.response =
        response -> {
          if (response instanceof ChangeFeed feed && isDelayed(feed)) {
            LockSupport.parkNanos(FEED_DELAY.toNanos());
          }
          account.received(response);
          return response;
        };
    OpenSessionRequest.Builder request =
        VolumeSession.request(volume, "test", SharingMount.TIME_TO_LIVE).setCanDelegate(!isOld);
    request.getLeaseBuilder().setMillis(LEASE.toMillis());
    accounts.put(new SharingMount(node, request, channel, cacheBytes), account);
  }

  private boolean isDelayed(ChangeFeed feed) {
    return feed.getChangesList().stream()
        .anyMatch(
            change -> !change.getIsOwn() && (delaysAllChanges || change.getOfferedCount() > 0));
  }

  /** Stops watching a mount that is about to lose its session. The caller closes it. */
  void remove(SharingMount mount) {
    Objects.requireNonNull(accounts.remove(mount)).end();
  }

  /** Skips a fifth of the lease on all clocks, after which the live mounts renew. */
  void skip(@Nullable SharingMount removed) {
    Duration time = LEASE.dividedBy(5);
    if (removed != null) {
      removed.skip(time);
    }
    all().forEach(each -> each.skip(time));
    node.skip(time);
    all().forEach(each -> await().pollDelay(Duration.ZERO).until(each.session::renewNow));
    node.expireUntil(() -> true);
  }

  /** Waits until every mount has applied the feed up to a position. */
  void awaitApplied(long position) {
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> all().stream().allMatch(each -> each.position() >= position));
  }

  /** Whether the cluster counts an inode as a mount's. */
  boolean isGranted(SharingMount mount, long inode) {
    return node.owningSession(volume, inode) == mount.session.calls().sessionId();
  }

  /** Checks an inode while no call is running. Its owner may return it at any time. */
  void checkOwner(long inode, Predicate<SharingMount> hasItOpen) {
    for (SharingMount owner : all()) {
      if (owner.owns(inode)) {
        ENDS_BY_RETURN_OR_REPLAY.require(
            isGranted(owner, inode) || !owner.owns(inode) || isGranted(owner, inode),
            "the cluster has taken inode " + inode + " from a mount that still uses it");
        OWNER_IS_ONLY_USER.require(
            all().stream().filter(other -> other != owner).noneMatch(hasItOpen),
            "inode " + inode + " is open on another mount");
      }
    }
  }

  @Override
  public void close() {
    accounts.values().forEach(DelegationMonitor.Account::end);
    all().forEach(SharingMount::close);
  }
}
