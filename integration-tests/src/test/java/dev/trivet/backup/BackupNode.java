package dev.trivet.backup;

import static dev.trivet.backup.TestCluster.PATIENCE;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.awaitility.Awaitility.await;

import dev.trivet.backup.TestCluster.Result;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.TestClients;
import dev.trivet.node.InProcessCluster;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/** A cluster of one node in the test's process, and the command line for it. */
final class BackupNode implements AutoCloseable {
  final TrivetClient client;

  private final Path directory;
  private final InProcessCluster cluster;

  BackupNode(Path directory) throws IOException, InterruptedException {
    this.directory = Files.createDirectories(directory);
    cluster = new InProcessCluster(directory, 1);
    cluster.awaitStart("n1");
    client = TestClients.connect(List.of(cluster.endpoint()));
    await()
        .atMost(PATIENCE)
        .ignoreExceptions()
        .until(() -> client.cluster().status().getFeatureLevel() == FeatureLevel.HIGHEST);
  }

  Result attempt(String command) {
    return TestCluster.offline(command + " --timeout 120 --endpoints " + cluster.endpoint());
  }

  String run(String command) {
    return TestCluster.succeeded(attempt(command));
  }

  List<Path> extents() {
    return TestCluster.files(directory.resolve("n1/extents"));
  }

  /** Printable, and the same for the same arguments. */
  static String text(int seed, int length) {
    StringBuilder text = new StringBuilder();
    new Random(seed).ints(length, 'a', 'z').forEach(text::appendCodePoint);
    return text.toString();
  }

  /** A file's path and text in turn. */
  void importFiles(String volume, String... files) throws IOException {
    List<Map.Entry<TarArchiveEntry, String>> entries = new ArrayList<>();
    for (int i = 0; i < files.length; i += 2) {
      entries.add(Map.entry(new TarArchiveEntry(files[i]), files[i + 1]));
    }
    var _ = run("volume import " + volume + " " + tar(directory, entries));
  }

  static Path tar(Path directory, List<Map.Entry<TarArchiveEntry, String>> entries)
      throws IOException {
    Path file = Files.createTempFile(directory, "import", ".tar");
    try (TarArchiveOutputStream out =
        new TarArchiveOutputStream(Files.newOutputStream(file), "UTF-8")) {
      for (Map.Entry<TarArchiveEntry, String> entry : entries) {
        entry.getKey().setSize(entry.getValue().length());
        out.putArchiveEntry(entry.getKey());
        out.write(entry.getValue().getBytes(US_ASCII));
        out.closeArchiveEntry();
      }
    }
    return file;
  }

  Path export(String volume) throws IOException {
    Path file = Files.createTempDirectory(directory, "export").resolve("files.tar");
    var _ = run("volume export --force " + volume + " " + file);
    return file;
  }

  /** The text of all but the directories, by path. */
  Map<String, String> files(String volume) throws IOException {
    Map<String, String> files = new TreeMap<>();
    try (InputStream file = Files.newInputStream(export(volume));
        TarArchiveInputStream in = new TarArchiveInputStream(file, "UTF-8")) {
      for (TarArchiveEntry entry; (entry = in.getNextEntry()) != null; ) {
        if (!entry.isDirectory()) {
          files.put(
              entry.getName().substring("./".length()), new String(in.readAllBytes(), US_ASCII));
        }
      }
    }
    return files;
  }

  @Override
  public void close() {
    client.close();
    cluster.close();
  }
}
