package dev.trivet.nio;

import dev.trivet.client.TrivetClient;
import dev.trivet.nio.internal.VolumeProvider;
import dev.trivet.nio.internal.VolumeUrls;
import java.io.IOException;
import java.net.URLStreamHandlerFactory;
import java.nio.file.FileSystem;
import java.util.Map;

/**
 * Opens a volume as a {@link FileSystem}.
 *
 * <pre>{@code
 * try (FileSystem volume = TrivetFileSystems.open(client, "data")) {
 *   Files.writeString(volume.getPath("/greeting"), "hello");
 * }
 * }</pre>
 *
 * <p>The file system counts as a mount: it holds the volume until it is closed, exclusively unless
 * the volume is shared. Changes are durable after {@link java.nio.channels.FileChannel#force}, and
 * after the file system is closed. It is thread-safe.
 *
 * <p>{@link java.nio.file.FileSystems#newFileSystem(java.net.URI, Map)} opens one without a client,
 * from a URI such as {@code trivet://data@host1:2379,host2:2379/}.
 *
 * <h2>When the session ends</h2>
 *
 * <p>A new session follows one that has ended, and all paths keep working. Only what was lost
 * fails, with the cause {@code SESSION_EXPIRED}:
 *
 * <ul>
 *   <li>A running read is repeated. A running change fails if it had begun, and may have taken
 *       effect.
 *   <li>Changes that were not durable may be lost. The next force of a directory fails once, and so
 *       does that of each thread that had changed something. Otherwise closing the file system
 *       fails.
 *   <li>The writing channels of a file with lost writes fail for good. If none has reported the
 *       loss, the next force, rename or link of the file fails once.
 *   <li>A lock is invalid, and its channel fails for good. If the thread that took it has not
 *       noticed, its next change fails.
 *   <li>Other channels continue, unless their file was removed. On an exclusive volume, a writing
 *       channel also fails if another mount has changed its file.
 *   <li>A watch key reports {@code OVERFLOW} and continues.
 * </ul>
 *
 * <h2>Timeouts and interrupts</h2>
 *
 * <p>When the timeout passes, a call throws a {@code FileSystemException}, whose cause is a {@code
 * TrivetException} with {@code DEADLINE_EXCEEDED}. An interrupted call throws {@code
 * InterruptedIOException}, unless it finishes within a second. A {@code FileChannel} closes and
 * throws {@code ClosedByInterruptException}. Closing the file system ignores interrupts.
 *
 * <h2>Watches</h2>
 *
 * <p>To report {@code ENTRY_MODIFY}, a watch service keeps the directory's names in memory. If they
 * need more than a sixteenth of the heap, it reports {@code OVERFLOW} instead, as it does after 512
 * unread events of one key.
 */
public final class TrivetFileSystems {
  private TrivetFileSystems() {}

  /** As {@link #open(TrivetClient, String, Map)}, with the default options. */
  public static FileSystem open(TrivetClient client, String volume) throws IOException {
    return open(client, volume, Map.of());
  }

  /**
   * Opens an existing volume, or a snapshot for reading. The options are:
   *
   * <ul>
   *   <li>{@code timeout}: how long a call waits for the cluster, as a {@link java.time.Duration}
   *       or a text such as {@code 30s}. The default is one minute. It also applies to this call,
   *       so a program can start before its cluster.
   *   <li>{@code wait}: how long to wait for a volume that is mounted elsewhere. The default is 20
   *       seconds, which outlasts the session of a process that has died.
   *   <li>{@code uid} and {@code gid}: the owner of new files. The default is their directory's.
   *   <li>{@code umask}: an {@code Integer} or an octal text. The default is {@code 022}. It does
   *       not apply in a directory with a default ACL.
   *   <li>{@code holder}: what operators see as the volume's user. The default is the process ID.
   *   <li>{@code reopen}: whether a new session follows one that has ended, as it can while the
   *       process is frozen. The default is true.
   * </ul>
   *
   * @param client owned by the caller, which closes it after the file system
   * @param volume {@code NAME}, {@code NAME@SNAPSHOT}, or {@code NAME@now} for a temporary snapshot
   * @throws IllegalArgumentException if an option is unknown or malformed
   * @throws IOException if the volume is missing, in use or unreachable. Its cause is then a {@link
   *     dev.trivet.errors.TrivetException}
   */
  public static FileSystem open(TrivetClient client, String volume, Map<String, ?> options)
      throws IOException {
    return VolumeProvider.installed().open(client, volume, options);
  }

  /**
   * Returns the state of a file system, without waiting for the cluster. If its session has ended,
   * this begins to open a new one, so a service that gets only health checks recovers too.
   *
   * @throws java.nio.file.ProviderMismatchException if it is not the file system of a volume
   */
  public static VolumeHealth health(FileSystem volume) {
    return new VolumeHealth(VolumeProvider.health(volume));
  }

  /**
   * Returns the handler of {@code trivet:} URLs, for {@link
   * java.net.URL#setURLStreamHandlerFactory}. A program needs that only if it has neither this
   * library on the system class path nor Tomcat.
   */
  public static URLStreamHandlerFactory urlHandlers() {
    return new VolumeUrls();
  }
}
