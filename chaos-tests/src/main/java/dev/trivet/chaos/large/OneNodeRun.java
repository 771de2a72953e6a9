package dev.trivet.chaos.large;

import dev.trivet.chaos.control.Processes;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Measures one node on generated data. A step that fails or returns wrong data ends the run. */
public final class OneNodeRun implements AutoCloseable {
  public static final String LIVE_HEAP = "Live heap after the start, MiB";

  private static final String MOVED_BYTES = "trivet_cleaner_moved_bytes_total";

  private final Figures figures = new Figures();
  private final DataSet data;
  private final Path directory;
  private final List<String> jvmFlags;
  private final LocalCluster cluster;
  private final NodeProcess node;

  /**
   * Generates the data, unless {@code trivet chaos generate} has just put it there.
   *
   * @param jvmFlags for the node and the commands; none for the default memory limits
   */
  public OneNodeRun(DataSet data, Path directory, List<String> jvmFlags)
      throws IOException, InterruptedException {
    this.data = data;
    this.directory = directory;
    this.jvmFlags = List.copyOf(jvmFlags);
    figures.put("Files and objects", data.items());
    figures.put("Extents", data.extents());
    boolean isPrepared =
        Files.exists(directory.resolve("n1")) && !Files.exists(directory.resolve("key"));
    List<NodeProcess> nodes =
        isPrepared
            ? List.of(Generator.existing(directory))
            : Generator.generate(data, 1, directory);
    this.cluster = LocalCluster.of(nodes, jvmFlags);
    this.node = nodes.getFirst();
  }

  public Figures figures() {
    return figures;
  }

  /** Starts the node, and measures it at rest. */
  public void start() throws IOException, InterruptedException {
    figures.time(
        "Start, until it serves",
        () -> {
          cluster.startAll();
          cluster.awaitReady(Duration.ofMinutes(5));
        });
    try (DataClient client = new DataClient(data, node.endpoint())) {
      client.checkObjects();
      figures.timeUntil("Then, until it has listed its extents", client::hasAllExtents);
      figures.put("Store, MiB", client.metric("trivet_store_bytes") / (1 << 20));
    }
    figures.put(LIVE_HEAP, Processes.liveHeapMebibytes(node.pid()));
    figures.put("Resident after the start, MiB", Processes.statusMebibytes(node.pid(), "VmRSS"));
  }

  /** Measures requests and maintenance on the running node. */
  public void work() throws IOException, InterruptedException {
    try (DataClient client = new DataClient(data, node.endpoint())) {
      requests(client);
      Files.writeString(directory.resolve("key"), UUID.randomUUID().toString());
      backup("First backup", "create");
      clean(client);
      backup("Second backup", "create");
      backup("Prune", "prune", "--keep-last", "1");
      figures.time(
          "Scrub", () -> Processes.trivet(node, jvmFlags, List.of("scrub", "start", "--wait")));
      figures.put("Live heap after the scrub, MiB", Processes.liveHeapMebibytes(node.pid()));
      backup("Restore of one volume", "restore", "--volume", DataSet.volume(0), "--as", "restored");
      client.checkFiles("restored");
    }
    figures.put("Live heap after the restore, MiB", Processes.liveHeapMebibytes(node.pid()));
    figures.put(
        "Peak resident memory of the node, MiB", Processes.statusMebibytes(node.pid(), "VmHWM"));
  }

  private void requests(DataClient client) throws IOException, InterruptedException {
    figures.timeRequest("Status", () -> client.trivet().cluster().status());
    figures.timeRequest("Metrics", () -> client.metric(MOVED_BYTES));
    figures.timeRequest("A page of 1,000 objects", client::listObjects);
    figures.timeRequest("Console: overview", () -> client.console("Console/GetOverview", "{}"));
    figures.timeRequest("Console: volumes", () -> client.console("Volumes/ListVolumes", "{}"));
    figures.timeRequest("Console: buckets", () -> client.console("Blobs/ListBuckets", "{}"));
    String files =
        "{\"volume\": \"%s\", \"inode\": 1, \"limit\": 100}".formatted(DataSet.volume(0));
    figures.timeRequest(
        "Console: a directory", () -> client.console("Volumes/ReadDirectory", files));
    String directories =
        "{\"bucket\": \"%s\", \"delimiter\": \"/\", \"limit\": 100}".formatted(DataSet.BUCKET);
    figures.timeRequest(
        "Console: a bucket", () -> client.console("Objects/ListObjects", directories));
  }

  private void clean(DataClient client) throws IOException, InterruptedException {
    double target = client.metric(MOVED_BYTES) + (double) client.overwrite();
    double cpuBefore = Processes.cpuSeconds(node.pid());
    figures.timeUntil(
        "Cleaning after 1% of the files were overwritten",
        () -> client.metric(MOVED_BYTES) >= target);
    figures.put("CPU time of the node meanwhile, s", Processes.cpuSeconds(node.pid()) - cpuBefore);
    client.checkFiles(DataSet.volume(0));
  }

  private void backup(String name, String... words) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of("backup"));
    arguments.addAll(List.of(words));
    arguments.add("--repo=" + directory.resolve("repository"));
    arguments.add("--repo-key-file=" + directory.resolve("key"));
    figures.time(
        name,
        () ->
            figures.put(
                name + ": peak resident memory of the command, MiB",
                Processes.trivet(node, jvmFlags, arguments)));
  }

  @Override
  public void close() {
    cluster.close();
  }
}
