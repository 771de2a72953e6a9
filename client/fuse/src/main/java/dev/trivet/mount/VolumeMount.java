package dev.trivet.mount;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.mount.kernel.MountOptions;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.mount.kernel.SimulatedKernel;
import dev.trivet.mount.process.ChildJvm;
import dev.trivet.mount.process.ChildMount;
import dev.trivet.mount.process.ChildMountConfig;
import dev.trivet.mount.process.ServedMount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mounted volume. It ends when it is closed or the directory is unmounted. Either way, written
 * data is stored first, and the volume is then released for other mounts. Thread-safe.
 */
public final class VolumeMount implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeMount.class);

  private final ServedMount served;

  VolumeMount(ServedMount served) {
    this.served = served;
  }

  /**
   * Mounts a volume. Needs root.
   *
   * <p>A child JVM serves the mount with the client's settings, so this program can use the files
   * like any others. If this program ends first, the child stores what was written and unmounts.
   * Jars that are inside another jar are copied to a temporary directory for it. In a runtime
   * without a {@code java} command, this logs a warning and acts as {@link #openInProcess}.
   *
   * @param client owned by the caller, which closes it after the mount
   * @param mountpoint an existing directory
   * @param holder the mount's host and process, for display
   * @throws TrivetException VOLUME_NOT_FOUND; VOLUME_IN_USE while another mount has it, unless it
   *     is shared; NOT_A_DIRECTORY; NOT_PERMITTED if the kernel rejects the mount; LOCAL_IO if the
   *     child fails to run
   */
  public static VolumeMount open(
      TrivetClient client, String volume, Path mountpoint, String holder) {
    return open(client, volume, mountpoint, holder, WriteBudget.ofHeap());
  }

  /**
   * Like the other {@code open}, for a process that mounts more than one.
   *
   * @param budget shared by those that this JVM serves itself; a child has its own
   */
  public static VolumeMount open(
      TrivetClient client, String volume, Path mountpoint, String holder, WriteBudget budget) {
    return open(client, volume, mountpoint, holder, budget, MountOptions.DEFAULT);
  }

  /**
   * Like the other {@code open}, with options. The mount is always read-only for a user who may not
   * write.
   */
  public static VolumeMount open(
      TrivetClient client,
      String volume,
      Path mountpoint,
      String holder,
      WriteBudget budget,
      MountOptions options) {
    ProcessBuilder jvm = ChildJvm.running(MountMain.class);
    if (jvm == null) {
      LOG.warn(
          "this JVM serves {} itself, and can deadlock if it uses the files; a child process needs"
              + " a java command, and classes from files or jars",
          mountpoint);
      return openInProcess(client, volume, mountpoint, holder, budget, options);
    }
    return new VolumeMount(
        ChildMount.open(jvm, ChildMountConfig.of(client, volume, mountpoint, holder, options)));
  }

  /** For tests: a mount in this process, with another time to live. */
  static VolumeMount open(
      TrivetClient client, String volume, Path mountpoint, String holder, Duration timeToLive) {
    return new VolumeMount(LocalMount.open(client, volume, mountpoint, holder, timeToLive));
  }

  /**
   * Mounts a volume for other processes, and serves it from this JVM, which needs native access.
   *
   * <p><b>This JVM must not use the files.</b> If it maps one, uses one from a virtual thread, or
   * ends while one is open, it can deadlock and survive SIGKILL until {@code umount -f}.
   */
  public static VolumeMount openInProcess(
      TrivetClient client, String volume, Path mountpoint, String holder) {
    return openInProcess(
        client, volume, mountpoint, holder, WriteBudget.ofHeap(), MountOptions.DEFAULT);
  }

  /**
   * Like the other {@code openInProcess}, with options and a budget that this JVM's mounts share.
   */
  public static VolumeMount openInProcess(
      TrivetClient client,
      String volume,
      Path mountpoint,
      String holder,
      WriteBudget budget,
      MountOptions options) {
    return new VolumeMount(LocalMount.open(client, volume, mountpoint, holder, budget, options));
  }

  /**
   * Serves an exclusive volume to a program through a simulated kernel, without mounting it. For
   * the AOT training run; not part of the client's API.
   */
  public static <T> T simulate(
      TrivetClient client, String volume, SimulatedKernel.Program<T> program) throws IOException {
    return LocalMount.simulate(client, volume, program);
  }

  /**
   * Whether a directory has files or a volume, which a mount there would hide. First detaches the
   * mount of a process that has died.
   */
  public static boolean wouldHideFiles(Path mountpoint) throws IOException {
    LocalMount.prepare(mountpoint);
    Path place = mountpoint.toRealPath();
    if (Mounts.below(place).contains(place)) {
      return true;
    }
    try (Stream<Path> files = Files.list(place)) {
      return files.findAny().isPresent();
    }
  }

  /** The directory, as it was given. */
  public Path mountpoint() {
    return served.mountpoint();
  }

  /** Whether the session has ended or the child has died, so that every request fails. */
  public boolean isFenced() {
    return served.isFenced();
  }

  /**
   * Whether a mount that this JVM has served has ended without storing everything that programs
   * wrote. Its log says what is lost.
   */
  public boolean hasLostWrites() {
    return served instanceof LocalMount local && local.hasLostWrites();
  }

  /** Whether the volume is still mounted at its directory and is not fenced. */
  public boolean isServed() {
    return served.isServed();
  }

  /** Adds this mount's metrics, labelled with its volume. Not part of the client's API. */
  public void addMetrics(MetricsPage page) {
    served.addMetrics(page);
  }

  /** Waits until the directory is unmounted, by any process, and the volume is released. */
  public void awaitEnd() throws InterruptedException {
    served.awaitEnd();
  }

  /**
   * Stores what was written, unmounts, and releases the volume. Programs that still use the
   * directory get errors from then on. If the cluster's disks are too full for what the mount has
   * accepted, this waits until there is room.
   */
  @Override
  public void close() {
    served.close();
  }

  /** For tests, of a mount in this process. */
  LocalMount local() {
    return (LocalMount) served;
  }
}
