package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.TrivetClient;
import dev.trivet.local.CommandRun;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** Node processes, a client, and the command line for them. */
final class TestCluster implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofMinutes(3);

  /** What a command printed, and its exit code. */
  record Result(int code, String out, String err) {}

  final LocalCluster nodes;
  final TrivetClient client;

  private final Path directory;
  private final List<Process> started = new ArrayList<>();

  /** Does not wait for the nodes, which all get these options of {@code serve}. */
  TestCluster(Path directory, int size, String... options) throws IOException {
    this.directory = Files.createDirectories(directory);
    nodes = LocalCluster.at(directory, size, List.of("-XX:TieredStopAtLevel=1")).withS3();
    for (NodeProcess node : nodes.nodes()) {
      nodes.start(node, List.of(), List.of(options));
    }
    client = TrivetClient.builder(nodes.endpoints()).deadline(PATIENCE).connect();
  }

  TestCluster ready() throws InterruptedException {
    nodes.awaitReady(PATIENCE);
    return this;
  }

  /** Runs a command that needs no cluster, in this process. Spaces separate its words. */
  static Result offline(String command) {
    CommandRun run = CommandRun.of(command.strip().split(" +"));
    return new Result(run.code(), run.out(), run.err());
  }

  /** Returns the output of a command that must succeed. */
  static String succeeded(Result result) {
    assertThat(result.code()).as(result.toString()).isZero();
    return result.out().strip();
  }

  Result attempt(String command) {
    return offline(command + connection());
  }

  String run(String command) {
    return succeeded(attempt(command));
  }

  /** Starts a command as a process, which a test may kill. */
  Process start(String command) throws IOException {
    return startOffline(command + connection());
  }

  Process startOffline(String command) throws IOException {
    List<String> words = new ArrayList<>(nodes.java());
    words.addAll(List.of(command.split(" +")));
    Process process =
        new ProcessBuilder(words)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()))
            .start();
    started.add(process);
    return process;
  }

  /** The output of all started commands. */
  Path log() {
    return directory.resolve("commands.log");
  }

  void awaitSuccess(Process process) throws IOException, InterruptedException {
    assertThat(process.waitFor(PATIENCE) && process.exitValue() == 0)
        .as(Files.readString(log()))
        .isTrue();
  }

  /** Returns the killed node. */
  NodeProcess killLeader() throws InterruptedException {
    String leader = client.cluster().status().getLeader();
    NodeProcess node =
        nodes.nodes().stream().filter(each -> each.name().equals(leader)).findFirst().orElseThrow();
    node.kill();
    return node;
  }

  void putBlob(String bucket, String key, int size) throws IOException {
    byte[] bytes = new byte[size];
    new Random((bucket + key).hashCode()).nextBytes(bytes);
    client.blobs().ensureBucket(bucket);
    var _ = client.blobs().put(bucket, key, () -> new ByteArrayInputStream(bytes));
  }

  /** The SHA-256 of each blob's downloaded bytes, by its key. */
  Map<String, String> digests(String bucket) throws IOException, NoSuchAlgorithmException {
    List<String> keys = new ArrayList<>();
    client.blobs().forEach(bucket, "", blob -> keys.add(blob.getKey()));
    Map<String, String> digests = new TreeMap<>();
    for (String key : keys) {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      var _ =
          client
              .blobs()
              .get(bucket, key, new DigestOutputStream(OutputStream.nullOutputStream(), digest));
      digests.put(key, HexFormat.of().formatHex(digest.digest()));
    }
    return digests;
  }

  /** The files below a directory, which may be changing; none if it does not exist. */
  static List<Path> files(Path directory) {
    List<Path> files = new ArrayList<>();
    File[] children = directory.toFile().listFiles();
    for (File child : children == null ? new File[0] : children) {
      if (child.isDirectory()) {
        files.addAll(files(child.toPath()));
      } else if (!child.getName().endsWith(".tmp") && !child.getName().endsWith(".part")) {
        files.add(child.toPath());
      }
    }
    return files;
  }

  private String connection() {
    return " --timeout 120 --endpoints " + String.join(",", nodes.endpoints());
  }

  @Override
  public void close() {
    started.forEach(Process::destroyForcibly);
    client.close();
    nodes.close();
  }
}
