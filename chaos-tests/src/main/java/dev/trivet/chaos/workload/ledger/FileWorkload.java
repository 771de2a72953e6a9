package dev.trivet.chaos.workload.ledger;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes to a mounted volume. Each file is written under a temporary name, synced and renamed, and
 * lines are appended to one file and synced. Guarantees: these files and lines exist when another
 * process mounts the volume again, and a file under its final name is complete, even if it was not
 * acknowledged.
 */
public final class FileWorkload implements Workload {
  private final List<String> java;
  private final Path directory;
  private final Path log;
  private final Ledger ledger = new Ledger();
  private final WorkloadMount mount;
  private @Nullable Process writers;
  private @Nullable Thread reader;

  /**
   * @param java a JVM up to its main class, for the mount and for the writers
   * @param folder where the volume is mounted
   */
  public FileWorkload(List<String> endpoints, List<String> java, Path folder)
      throws IOException, InterruptedException {
    this.java = List.copyOf(java);
    this.directory = folder.resolve("volume");
    this.log = folder.resolve("mount.log");
    this.mount = new WorkloadMount("chaos", endpoints, java, directory, log);
  }

  @Override
  public String name() {
    return "files";
  }

  @Override
  public void start() {
    List<String> command = new ArrayList<>(java);
    command.add(FileWriters.class.getName());
    command.add(directory.toString());
    try {
      Process started =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
      writers = started;
      reader = Thread.ofVirtual().start(() -> readAnswers(started));
    } catch (IOException e) {
      throw new UncheckedIOException("the writers were not started", e);
    }
  }

  private void readAnswers(Process from) {
    try (BufferedReader responses = from.inputReader()) {
      for (String line = responses.readLine(); line != null; line = responses.readLine()) {
        String name = line.substring(line.indexOf(' ') + 1);
        if (line.startsWith("done ")) {
          ledger.acknowledge(name, FileWriters.content(name));
        } else {
          ledger.leaveOpen(name);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the writers' answers were lost", e);
    }
  }

  @Override
  public void stop() throws InterruptedException {
    if (writers == null || reader == null) {
      return;
    }
    try {
      writers.getOutputStream().close();
    } catch (IOException e) {
      throw new UncheckedIOException("the writers cannot be told to end", e);
    }
    writers.waitFor();
    reader.join();
  }

  @Override
  public Ledger ledger() {
    return ledger;
  }

  @Override
  public List<String> check() {
    List<String> broken = new ArrayList<>();
    try {
      int code = mount.remount();
      if (code != 0) {
        broken.add("the mount ended with code " + code + ": see " + log);
      }
      broken.addAll(FileGuarantees.broken(directory, ledger.acknowledged().keySet()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      broken.add("the check of the files was interrupted");
    } catch (IOException e) {
      throw new UncheckedIOException("the volume could not be read", e);
    }
    return broken;
  }

  @Override
  public void close() throws IOException {
    if (writers != null) {
      writers.destroyForcibly();
    }
    mount.close();
  }
}
