package dev.trivet.chaos.nth;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.JournalCounters;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.chaos.workload.ledger.WorkloadMount;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Files whose last fsyncs are only in the journal of a single node. Not thread-safe. */
final class JournaledFiles implements AutoCloseable {
  /** A mount opens a journal after eight fsyncs. */
  private static final int PAGES = 20;

  private static final int PAGE_BYTES = 8 << 10;

  private final LocalNode node;
  private final Path directory;
  private final WorkloadMount mount;

  /** The acknowledged pages of each file. Its index is its name and the seed of its content. */
  private final List<Integer> synced = new ArrayList<>();

  JournaledFiles(LocalNode node) throws IOException, InterruptedException {
    this.node = node;
    directory = node.directory().resolveSibling("volume").toAbsolutePath();
    mount =
        new WorkloadMount(
            "nth",
            List.of(node.endpoint()),
            Clusters.java(),
            directory,
            directory.resolveSibling("mount.log"));
  }

  /** Writes a new file, kills the mount, and has the node replay the journal. */
  Scenario.Work writeAndReplay() throws IOException, InterruptedException {
    long replayed = JournalCounters.at(node.endpoint()).replayedEntries();
    int number = synced.size();
    AtomicInteger pages = new AtomicInteger();
    Thread writer = Thread.ofPlatform().daemon().start(() -> write(number, pages));
    Waiting.until(
        "the fsyncs return, or the node exits",
        ScenarioNodes.SERVE_LIMIT,
        () -> !writer.isAlive() || !node.isRunning());
    mount.process().destroyForcibly();
    writer.join();
    synced.add(pages.get());
    if (pages.get() < PAGES) {
      return new Scenario.Work(
          new Written.Told(pages.get(), 1, "a call on the mount failed"), false);
    }
    try (TrivetClient client = ScenarioNodes.hastyClient(List.of(node))) {
      // A snapshot waits until the journal is closed.
      var _ = client.volumes().snapshots().create("s" + number, List.of(mount.volume()));
      client.volumes().snapshots().delete(mount.volume(), "s" + number);
      return new Scenario.Work(
          Written.Told.NOTHING, JournalCounters.at(node.endpoint()).replayedEntries() > replayed);
    } catch (TrivetException | IOException e) {
      return new Scenario.Work(new Written.Told(PAGES, 1, String.valueOf(e.getMessage())), false);
    }
  }

  private void write(int number, AtomicInteger pages) {
    byte[] content = content(number);
    try (FileChannel file = FileChannel.open(path(number), CREATE_NEW, WRITE)) {
      while (pages.get() < PAGES) {
        ByteBuffer page = ByteBuffer.wrap(content, pages.get() * PAGE_BYTES, PAGE_BYTES);
        while (page.hasRemaining()) {
          var _ = file.write(page);
        }
        file.force(true);
        pages.incrementAndGet();
      }
    } catch (IOException _) {
      // The caller sees that pages are missing.
    }
  }

  /** Reads all files through a new mount. Each must be a prefix that has its synced pages. */
  List<String> violations() throws IOException, InterruptedException {
    mount.killAndRemount();
    List<String> violations = new ArrayList<>();
    for (int number = 0; number < synced.size(); number++) {
      byte[] found = Files.exists(path(number)) ? Files.readAllBytes(path(number)) : new byte[0];
      if (found.length < synced.get(number) * PAGE_BYTES) {
        violations.add(
            "file %d has %d bytes after %d fsyncs"
                .formatted(number, found.length, synced.get(number)));
      } else if (!Arrays.equals(found, Arrays.copyOf(content(number), found.length))) {
        violations.add("file " + number + " has other content than was written");
      }
    }
    return violations;
  }

  private Path path(int number) {
    return directory.resolve(Integer.toString(number));
  }

  private static byte[] content(int number) {
    byte[] content = new byte[PAGES * PAGE_BYTES];
    new SplittableRandom(number).nextBytes(content);
    return content;
  }

  @Override
  public void close() throws IOException {
    mount.close();
  }
}
