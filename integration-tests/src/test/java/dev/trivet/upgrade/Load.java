package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.KeyValue;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Writes keys, blobs and files in the background and records which writes were acknowledged. */
final class Load implements AutoCloseable {
  static final String NAME = "load";
  private static final long SESSION = 7002;
  private static final int MAX_ROUNDS = 10_000;
  private static final long PAUSE_MILLIS = 700;

  private final TrivetClient client;
  private final List<String> keys = new CopyOnWriteArrayList<>();
  private final Map<String, Integer> blobSizes = new ConcurrentHashMap<>();
  private final Map<String, Integer> fileSizes = new ConcurrentHashMap<>();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final ExecutorService executor = Executors.newSingleThreadExecutor();
  private final Future<?> writer;
  private volatile String lastFailure = "none";

  /** Starts writing. One session stays open throughout, as that of a mount would. */
  Load(List<String> endpoints) {
    client = SampleData.root(endpoints);
    client.blobs().createBucket(NAME);
    var _ = client.volumes().create(NAME, 0, false);
    VolumeSession files = new VolumeSession(client, NAME, SESSION);
    writer = executor.submit(() -> run(files));
  }

  /** Waits until more writes of every kind have been acknowledged. */
  void awaitProgress() {
    int keyCount = keys.size();
    int blobCount = blobSizes.size();
    int fileCount = fileSizes.size();
    await()
        .atMost(Nodes.LIMIT)
        .untilAsserted(() ->
            assertThat(
                    List.of(
                        keys.size() - keyCount,
                        blobSizes.size() - blobCount,
                        fileSizes.size() - fileCount))
                .as("new keys, blobs and files; last failure: %s", lastFailure)
                .allMatch(count -> count >= 2));
  }

  void stop() throws InterruptedException, ExecutionException {
    stopped.countDown();
    writer.get();
  }

  /** Reads back every acknowledged write. Call {@link #stop} first. */
  void verify(List<String> endpoints) throws IOException {
    try (TrivetClient reader = SampleData.root(endpoints);
        VolumeSession files = new VolumeSession(reader, NAME, SESSION)) {
      for (String key : keys) {
        assertThat(reader.keys().get(ByteString.copyFromUtf8(key)).map(KeyValue::getValue))
            .as("key %s", key)
            .contains(SampleData.content(key, 100));
      }
      for (Map.Entry<String, Integer> blob : blobSizes.entrySet()) {
        var _ = SampleData.verifyBlob(reader, NAME, blob.getKey(), blob.getValue());
      }
      fileSizes.forEach((name, size) ->
          assertThat(files.read(VolumeSession.ROOT, name))
              .as("file %s", name)
              .isEqualTo(SampleData.content(name, size)));
    }
  }

  @Override
  public void close() {
    stopped.countDown();
    executor.close();
    client.close();
  }

  private int run(VolumeSession files) throws IOException, InterruptedException {
    int round = 0;
    while (round < MAX_ROUNDS && !stopped.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
      try {
        write(
            files,
            "item-" + round,
            round % 2 == 0 ? SampleData.INLINE_BYTES : SampleData.EXTENT_BYTES);
      } catch (TrivetException | StatusRuntimeException e) {
        // Requests may fail while a node restarts; only acknowledged writes must survive.
        lastFailure = e.toString();
      }
      round++;
    }
    return round;
  }

  private void write(VolumeSession files, String name, int size) throws IOException {
    String key = "load/" + name;
    var _ = client.keys().put(ByteString.copyFromUtf8(key), SampleData.content(key, 100));
    keys.add(key);
    SampleData.putBlob(client, NAME, name, size);
    blobSizes.put(name, size);
    files.write(
        files.create(VolumeSession.ROOT, name, VolumeSession.FILE),
        0,
        SampleData.content(name, size));
    fileSizes.put(name, size);
  }
}
