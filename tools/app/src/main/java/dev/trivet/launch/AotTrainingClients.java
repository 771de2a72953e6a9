package dev.trivet.launch;

import com.google.protobuf.ByteString;
import dev.trivet.bench.KeyBench;
import dev.trivet.bench.KeyLoad;
import dev.trivet.bench.Timing;
import dev.trivet.bench.WatchBench;
import dev.trivet.bench.WatchLoad;
import dev.trivet.bench.wire.Access;
import dev.trivet.cli.Cli;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.Watch;
import dev.trivet.errors.TrivetException;
import dev.trivet.jvm.NativeCrypto;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.log.Sharing;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * The clients of an {@link AotTrainingRun}: some commands, then load from the library, HTTP
 * clients, etcd clients and mounts. Arguments: {@code SECONDS [--tls ENDPOINT CA_FILE]
 * ENDPOINT...}, where {@code --tls} names a second cluster.
 */
public final class AotTrainingClients {
  private static final int WRITERS = 32;
  private static final int CLIENTS = 64;
  private static final int WATCHERS = 300;
  private static final int BLOB_BYTES = 1 << 20;
  private static final int VALUE_BYTES = 256;
  private static final long RETRY_MILLIS = 100;
  private static final long LEADER_MILLIS = 700;
  private static final long VOLUME_MILLIS = 200;
  private static final long NANOS_PER_SECOND = 1_000_000_000;
  private static final String BUCKET = "rehearsal";
  private static final String VOLUME = "database";
  private static final String SHARED_VOLUME = "site";

  private AotTrainingClients() {}

  public static void main(String[] arguments) throws Exception {
    int code = 1;
    try {
      Main.traceNoBuffers();
      NativeCrypto.install();
      run(List.of(arguments));
      code = 0;
    } catch (Exception e) {
      System.err.println("the training run's clients failed: " + e);
    } finally {
      // Exit even if threads are still running: this is only a training run.
      System.exit(code);
    }
  }

  static void run(List<String> arguments) throws Exception {
    long seconds = Long.parseLong(arguments.getFirst());
    boolean hasTls = arguments.get(1).equals("--tls");
    List<String> endpoints = arguments.subList(hasTls ? 4 : 1, arguments.size());
    runMixedLoad(seconds, endpoints);
    // The mounts run alone, because among many clients they would make too few calls to be
    // compiled.
    if (hasTls) {
      mount(
          TrivetClient.builder(List.of(arguments.get(2))).trust(Path.of(arguments.get(3))),
          Duration.ofSeconds(seconds).dividedBy(5));
    }
    mount(TrivetClient.builder(endpoints), Duration.ofSeconds(seconds).dividedBy(2));
    share(TrivetClient.builder(endpoints), Duration.ofSeconds(seconds).dividedBy(2));
  }

  private static void share(TrivetClient.Builder cluster, Duration duration) throws IOException {
    try (TrivetClient client = cluster.deadline(Duration.ofSeconds(30)).connect()) {
      CreateVolumeRequest.Builder volume = CreateVolumeRequest.newBuilder().setName(SHARED_VOLUME);
      var _ =
          client
              .volumes()
              .create(volume.setShared(true).setSharing(Sharing.SHARING_DELEGATED).build());
      System.out.println(
          "the shared mounts made "
              + SharedTraining.run(client, SHARED_VOLUME, duration)
              + " updates");
    }
  }

  private static void mount(TrivetClient.Builder cluster, Duration duration) throws IOException {
    try (TrivetClient client = cluster.deadline(Duration.ofSeconds(30)).connect()) {
      var _ = client.volumes().create(VOLUME, 0, true);
      System.out.println(
          "the mount made " + MountTraining.run(client, VOLUME, duration) + " commits");
    }
  }

  /**
   * Takes somewhat more than twice the given seconds.
   *
   * @param endpoints the nodes' client addresses, host:port
   */
  private static void runMixedLoad(long seconds, List<String> endpoints) throws Exception {
    var _ = Main.all().getUsageMessage();
    commands(endpoints);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        TrivetClient client = TrivetClient.connect(endpoints)) {
      play(client, threads, System.nanoTime() + seconds * NANOS_PER_SECOND * 4 / 5);
    }
    for (String endpoint : endpoints) {
      ask(endpoint);
    }
    // etcd's clients do not route to the leader, so only they exercise forwarding by followers.
    for (KeyLoad.Op op : KeyLoad.Op.values()) {
      var _ =
          KeyBench.run(
              etcdClients(op, endpoints, Duration.ofSeconds(seconds).dividedBy(2)), Access.OPEN);
    }
    var _ =
        WatchBench.run(watchers(endpoints, Duration.ofSeconds(seconds).dividedBy(3)), Access.OPEN);
  }

  /** Runs commands as a user would type them. */
  private static void commands(List<String> endpoints) {
    for (List<String> command :
        List.of(
            List.of("put", "rehearsal", "value"),
            List.of("get", "rehearsal"),
            List.of("get", "rehearsal", "--output", "json"),
            List.of("del", "rehearsal"),
            List.of("cluster", "status"))) {
      List<String> words = new ArrayList<>(command);
      words.addAll(List.of("--endpoints", String.join(",", endpoints)));
      var _ = Cli.execute(Main.all(), words.toArray(String[]::new));
    }
  }

  /** Makes the HTTP requests that a node gets first: readiness and status. */
  private static void ask(String endpoint) throws IOException, InterruptedException {
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (String page : List.of("/readyz", "/livez", "/health", "/version", "/metrics")) {
        URI address = URI.create("http://" + endpoint + page);
        var _ =
            http.send(
                HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.discarding());
      }
      var _ =
          http.send(
              HttpRequest.newBuilder(URI.create("http://" + endpoint + "/v3/kv/range"))
                  .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\"}"))
                  .build(),
              HttpResponse.BodyHandlers.discarding());
    }
  }

  private static KeyLoad etcdClients(KeyLoad.Op op, List<String> endpoints, Duration duration) {
    return new KeyLoad(
        endpoints,
        1,
        op,
        CLIENTS,
        VALUE_BYTES,
        1_000,
        new Timing(Duration.ZERO, duration, List.of()));
  }

  private static WatchLoad watchers(List<String> endpoints, Duration duration) {
    return new WatchLoad(
        endpoints,
        1,
        2,
        WATCHERS,
        1,
        0,
        VALUE_BYTES,
        new Timing(Duration.ZERO, duration, List.of()));
  }

  private static void play(TrivetClient client, ExecutorService threads, long end)
      throws ExecutionException, InterruptedException {
    WatchCreateRequest all =
        WatchCreateRequest.newBuilder().setKey(key("")).setRangeEnd(key("~")).build();
    try (Watch _ = client.watch(all, _ -> {})) {
      List<Future<?>> parts = new ArrayList<>();
      for (int i = 0; i < WRITERS; i++) {
        int writer = i;
        parts.add(threads.submit(() -> steadily(end, number -> keys(client, writer, number))));
      }
      parts.add(threads.submit(() -> steadily(end, number -> blobs(client, number))));
      parts.add(threads.submit(() -> steadily(end, number -> volumes(client, number))));
      parts.add(threads.submit(() -> steadily(end, number -> leaders(client, number))));
      for (Future<?> part : parts) {
        part.get();
      }
    }
  }

  private interface Step {
    void take(long number) throws IOException, InterruptedException;
  }

  private static Void steadily(long end, Step step) throws IOException, InterruptedException {
    for (long number = 0; System.nanoTime() < end; number++) {
      try {
        step.take(number);
      } catch (TrivetException _) {
        // Before the first election, for instance.
        Thread.sleep(RETRY_MILLIS);
      }
    }
    return null;
  }

  private static void keys(TrivetClient client, int writer, long number) {
    ByteString name = key(writer + "/" + number % 100);
    var _ = client.keys().put(name, ByteString.copyFrom(new byte[VALUE_BYTES]));
    var _ = client.keys().get(name);
    if (number % 10 == 0) {
      var _ =
          client
              .keys()
              .range(
                  RangeRequest.newBuilder()
                      .setKey(key(writer + "/"))
                      .setRangeEnd(key(writer + "0"))
                      .setLimit(10)
                      .build());
      var _ = client.keys().delete(name);
    }
  }

  private static void blobs(TrivetClient client, long number) throws IOException {
    client.blobs().ensureBucket(BUCKET);
    PutBlobHeader header =
        PutBlobHeader.newBuilder().setBucket(BUCKET).setKey("b" + number % 10).build();
    var _ = client.blobs().put(header, () -> new ByteArrayInputStream(new byte[BLOB_BYTES]));
    var _ = client.blobs().get(BUCKET, header.getKey(), OutputStream.nullOutputStream());
  }

  private static void volumes(TrivetClient client, long number) throws InterruptedException {
    String name = "rehearsal-" + number;
    var _ = client.volumes().create(name, 0, true);
    Thread.sleep(VOLUME_MILLIS);
    client.volumes().delete(name);
    var _ = client.cluster().status();
  }

  /** Exercises leader changes, whose latency matters to every client. */
  private static void leaders(TrivetClient client, long number) throws InterruptedException {
    Thread.sleep(LEADER_MILLIS);
    client.cluster().transferLeader("n" + (number % 3 + 1));
  }

  private static ByteString key(String name) {
    return ByteString.copyFromUtf8("rehearsal/" + name);
  }
}
