package dev.trivet.mount;

import static org.awaitility.Awaitility.await;

import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.cleaner.Cleaner;
import dev.trivet.cleaner.CleanerPolicy;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentGarbageCollector;
import dev.trivet.local.TestClients;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.state.volumes.sharing.DelegationTable;
import dev.trivet.store.ReadView;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** A real one-node cluster in the test's process, for mounts without a kernel. */
final class InProcessNode implements AutoCloseable {
  private final ApiCluster cluster;
  private final ApiNode node;
  private final ExtentGarbageCollector sweeper;
  private final Cleaner cleaner;
  private final TrivetClient client;
  private final AtomicInteger cleanerCommands = new AtomicInteger();
  private final AtomicInteger volumes = new AtomicInteger();

  InProcessNode() throws IOException {
    cluster = new ApiCluster(List.of(TokenKind.SIMPLE));
    node = cluster.leader();
    var _ = node.replica.propose(FeatureLevel.raiseTo(FeatureLevel.HIGHEST)).join();
    InstantSource clock = InstantSource.system();
    sweeper = new ExtentGarbageCollector(node.local, node.store, node.replica, clock);
    sweeper.start();
    cleaner =
        new Cleaner(
            node.store, countingLog(), node.extents, DiskSpace.UNKNOWN, clock, CleanerPolicy.EAGER);
    client = TestClients.connect(endpoints());
    // On a loaded machine the first connection can take longer than the client's deadline.
    await()
        .atMost(Duration.ofMinutes(2))
        .ignoreException(TrivetException.class)
        .until(() -> client.volumes().list().isEmpty());
  }

  private CommandLog countingLog() {
    InvocationHandler counter =
        (_, method, arguments) -> {
          if (method.getName().equals("propose")) {
            cleanerCommands.incrementAndGet();
          }
          return method.invoke(node.replica, arguments);
        };
    Class<?>[] types = {CommandLog.class};
    return (CommandLog) Proxy.newProxyInstance(getClass().getClassLoader(), types, counter);
  }

  /** How many commands the cleaner has proposed. */
  int cleanerCommands() {
    return cleanerCommands.get();
  }

  List<String> endpoints() {
    return List.of(cluster.endpoints());
  }

  Path extentDirectory() {
    return cluster.directoryOf(node).resolve("extents");
  }

  TrivetClient client() {
    return client;
  }

  /** Returns the name of a new, empty volume. */
  String newVolume(long quotaBytes, Durability durability) {
    String name = "volume-" + volumes.incrementAndGet();
    return client.volumes().create(name, quotaBytes, durability, false).getName();
  }

  String newSharedVolume(long quotaBytes) {
    CreateVolumeRequest.Builder request =
        CreateVolumeRequest.newBuilder().setName("volume-" + volumes.incrementAndGet());
    return client
        .volumes()
        .create(request.setQuotaBytes(quotaBytes).setShared(true).build())
        .getName();
  }

  String newSharedVolume(Sharing sharing) {
    String volume = newSharedVolume(0);
    setSharing(volume, sharing);
    return volume;
  }

  void setSharing(String volume, Sharing sharing) {
    var _ =
        client
            .volumes()
            .update(UpdateVolume.newBuilder().setName(volume).setSharing(sharing).build());
  }

  /** The index of the last log entry that was applied. */
  long appliedIndex() {
    return node.store.applied().index();
  }

  /** The session that has a shared volume to itself; 0 if there is none. */
  long loneSession(String volume) {
    try (ReadView view = node.store.view()) {
      return ChangeFeeds.mounts(view, VolumeView.requireVolume(view, volume).getId())
          .getAloneSessionId();
    }
  }

  /** The session that is alone or to which an inode is delegated; 0 if there is none. */
  long owningSession(String volume, long inode) {
    try (ReadView view = node.store.view()) {
      long id = VolumeView.requireVolume(view, volume).getId();
      DelegationTable.Holder holder = new DelegationTable(view, id).holder(inode);
      return holder != null && holder.isOwner()
          ? holder.sessionId()
          : ChangeFeeds.mounts(view, id).getAloneSessionId();
    }
  }

  /** Ends expired sessions and sweeps, as a leader's duties would, until a condition holds. */
  void expireUntil(BooleanSupplier condition) {
    cluster.removeHistoryUntil(condition, Duration.ofMinutes(2));
  }

  /** Moves the log's time forward. */
  void skip(Duration time) {
    node.replica.clock().catchUp(node.replica.clock().millis() + time.toMillis());
  }

  /** Whether the log has every mount's acknowledgement of all changes of a shared volume. */
  boolean isAcknowledged(String volume) {
    try (ReadView view = node.store.view()) {
      VolumeMounts mounts =
          ChangeFeeds.mounts(view, VolumeView.requireVolume(view, volume).getId());
      return mounts.getTrimmed() == mounts.getPosition();
    }
  }

  /** Whether a session exists and has not lapsed. */
  boolean holdsLease(long sessionId) {
    try (ReadView view = node.store.view()) {
      SessionRecord session = VolumeQueries.session(view, sessionId);
      return session != null && session.getLease().getLapsedMillis() == 0;
    }
  }

  /** Runs one step of a cleaner that moves all that it can. Thread-safe. */
  synchronized void clean() {
    var _ = cleaner.step();
  }

  /** Destroys a volume, and removes its rows as a leader's duties would. */
  void purge(String volume) {
    var _ = client.volumes().delete(volume, true);
    cluster.removeHistoryUntil(
        () -> {
          try (ReadView view = node.store.view()) {
            return !VolumeQueries.hasSweepBacklog(view);
          }
        },
        Duration.ofMinutes(2));
  }

  @Override
  public void close() throws IOException {
    client.close();
    sweeper.close();
    cluster.close();
  }
}
