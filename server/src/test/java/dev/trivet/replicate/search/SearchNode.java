package dev.trivet.replicate.search;

import dev.trivet.peer.Member;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A member through all its starts. Each start has a directory of its own, a copy of what the last
 * one left, because the threads of a crashed node cannot be killed.
 */
final class SearchNode {
  private static final Duration SHUTDOWN = Duration.ofSeconds(30);

  /** The store as the last start found it. */
  private static final String FORMER_STORE = "former-store";

  private final SearchCluster cluster;
  private final Member self;
  private final List<Member> founders;
  private volatile @Nullable NodeProcess process;

  // Guarded by this object's monitor.
  private boolean hasShutDown;
  private int starts;

  /**
   * @param founders empty for a node that joins
   */
  SearchNode(SearchCluster cluster, Member self, List<Member> founders) {
    this.cluster = cluster;
    this.self = self;
    this.founders = founders;
  }

  Member self() {
    return self;
  }

  String name() {
    return self.name();
  }

  /** Null if it is down. */
  @Nullable NodeProcess running() {
    NodeProcess current = process;
    return current != null && current.isRunning() ? current : null;
  }

  /** Whether it has exited because it learned of its removal. */
  boolean isRemoved() {
    NodeProcess current = process;
    return current != null && current.isRemoved();
  }

  /** Does nothing if it runs or was removed. It may crash again at once. */
  synchronized void start() throws IOException {
    if (running() != null || isRemoved()) {
      return;
    }
    Path directory = Files.createDirectory(cluster.directory().resolve(name() + "." + ++starts));
    NodeProcess last = process;
    if (last != null) {
      inherit(last, directory);
    }
    cluster.trace().add("start " + directory.getFileName());
    NodeProcess next = new NodeProcess(cluster, self, directory);
    process = next;
    hasShutDown = false;
    try {
      next.start(founders);
    } catch (IOException | RuntimeException e) {
      if (!next.isStopped()) {
        cluster.fail(name() + " does not start: " + e, e);
      }
    }
  }

  /** RocksDB writes without a log, so a crash leaves its store as of an earlier time. */
  private void inherit(NodeProcess last, Path directory) throws IOException {
    if (!hasShutDown) {
      last.crash(/* isPowerCut= */ false);
      var _ = cluster.closeLater(last);
    }
    copy(last.directory().resolve("raft"), directory.resolve("raft"));
    Path store = last.directory().resolve(hasShutDown ? "store" : FORMER_STORE);
    copy(store, directory.resolve("store"));
    copy(store, directory.resolve(FORMER_STORE));
  }

  private static void copy(Path from, Path to) throws IOException {
    try {
      Files.copy(from, to);
      if (Files.isDirectory(to)) {
        try (DirectoryStream<Path> children = Files.newDirectoryStream(from)) {
          for (Path child : children) {
            copy(child, to.resolve(child.getFileName()));
          }
        }
      }
    } catch (NoSuchFileException _) {
      // It was never created, or RocksDB is still writing a checkpoint that will not be used.
    }
  }

  synchronized void crash(boolean isPowerCut) throws IOException {
    NodeProcess current = running();
    if (current != null) {
      cluster.trace().add((isPowerCut ? "cut the power of " : "kill ") + name());
      current.crash(isPowerCut);
    }
  }

  /** A crash at one of its file calls can interrupt it. */
  synchronized void shutDown() throws InterruptedException {
    NodeProcess current = running();
    if (current == null) {
      return;
    }
    cluster.trace().add("shut down " + name());
    try {
      hasShutDown = cluster.closeLater(current).get(SHUTDOWN.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      cluster.fail(name() + " does not shut down", e);
    }
  }

  /** Ends its threads, and leaves its files as they are. Works even if a start hangs. */
  void abandon() throws IOException {
    NodeProcess last = process;
    if (last != null) {
      last.crash(/* isPowerCut= */ false);
      var _ = cluster.closeLater(last);
    }
  }
}
