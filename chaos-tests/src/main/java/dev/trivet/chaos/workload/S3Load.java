package dev.trivet.chaos.workload;

import dev.trivet.client.TrivetClient;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.s3client.S3Connection;
import dev.trivet.s3client.S3Connection.Request;
import dev.trivet.s3client.S3Connection.Response;
import dev.trivet.s3client.S3Endpoint;
import dev.trivet.s3client.S3Signer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * S3 objects whose number determines their content. Large ones fill the cluster. A background
 * thread writes small ones, and reads all at random. Each request goes to a random member.
 */
public final class S3Load implements AutoCloseable {
  private static final String BUCKET = "scale-out";
  private static final int LARGE_BYTES = 2 << 20;
  private static final int SMALL_BYTES = 70 << 10;
  private static final int WRITERS = 4;
  private static final int DISK_FULL = 507;
  private static final int NO_RESPONSE = 0;

  /** So many failures in a row end an operation. */
  private static final int ATTEMPTS = 50;

  /** A node's view of the others' disks is a second old, so one rejection proves nothing. */
  private static final int REJECTIONS_WHEN_FULL = 7;

  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Supplier<List<String>> endpoints;
  private final S3Signer signer;
  private final AtomicInteger numbers = new AtomicInteger();

  /** Sizes by number. An object leaves this map before it is deleted. */
  private final ConcurrentSkipListMap<Integer, Integer> acknowledged =
      new ConcurrentSkipListMap<>();

  private final Set<String> violations = ConcurrentHashMap.newKeySet();
  private final AtomicInteger failures = new AtomicInteger();
  private final Thread background =
      Thread.ofPlatform().daemon().name("s3-load").unstarted(this::run);
  private volatile String lastFailure = "none";

  public S3Load(TrivetClient client, Supplier<List<String>> endpoints) {
    this.endpoints = endpoints;
    client.blobs().ensureBucket(BUCKET);
    AccessKey key = client.access().createAccessKey("chaos");
    signer = new S3Signer(key.getAccessKeyId(), key.getSecretAccessKey(), "us-east-1");
  }

  public void start() {
    background.start();
  }

  public long bytes() {
    return acknowledged.values().stream().mapToLong(Integer::longValue).sum();
  }

  /** Writes until the objects have this size, or the cluster is full. */
  public void fill(long targetBytes) throws IOException, InterruptedException {
    Callable<Boolean> writer =
        () -> {
          int rejections = 0;
          int attempts = 0;
          while (bytes() < targetBytes && rejections < REJECTIONS_WHEN_FULL) {
            int status = put(LARGE_BYTES);
            rejections = status == DISK_FULL ? rejections + 1 : 0;
            attempts = status == 200 ? 0 : attempts + 1;
            if (attempts == ATTEMPTS) {
              throw new IOException(lastFailure);
            }
            Thread.sleep(status == 200 ? Duration.ZERO : PAUSE);
          }
          return true;
        };
    try (ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
      for (Future<Boolean> result : threads.invokeAll(Collections.nCopies(WRITERS, writer))) {
        result.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("S3 writes keep failing", e);
    }
  }

  /** Deletes large objects of all ages, until the rest has this size. */
  public void trim(long targetBytes) throws IOException, InterruptedException {
    List<Integer> candidates = new ArrayList<>(acknowledged.keySet());
    Collections.shuffle(candidates);
    for (int number : candidates) {
      if (bytes() > targetBytes && acknowledged.remove(number, LARGE_BYTES)) {
        delete(number);
      }
    }
  }

  /**
   * Writes one object and reads another. Beyond {@code count} objects it deletes a random one,
   * which leaves holes in packs.
   *
   * @return whether the write and the read succeeded
   */
  public boolean rotate(int bytes, int count) throws IOException, InterruptedException {
    if (put(bytes) != 200) {
      return false;
    }
    List<Map.Entry<Integer, Integer>> all = List.copyOf(acknowledged.entrySet());
    Map.Entry<Integer, Integer> object = all.get(ThreadLocalRandom.current().nextInt(all.size()));
    boolean isRead = verify(object);
    if (all.size() > count) {
      acknowledged.remove(object.getKey());
      delete(object.getKey());
    }
    return isRead;
  }

  private void delete(int number) throws IOException, InterruptedException {
    if (!retry(
        () ->
            send(Request.of("DELETE", resource(number)), OutputStream.nullOutputStream()) == 204)) {
      throw new IOException("S3 deletes keep failing: " + lastFailure);
    }
  }

  /** Reads every acknowledged object, and returns all violations so far. */
  public List<String> check() throws InterruptedException {
    for (Map.Entry<Integer, Integer> object : List.copyOf(acknowledged.entrySet())) {
      if (!retry(() -> verify(object))) {
        violations.add(resource(object.getKey()) + " cannot be read: " + lastFailure);
        break;
      }
    }
    return List.copyOf(violations);
  }

  public String summary() {
    return "%d objects of %d MiB; %d requests failed, the last with: %s"
        .formatted(acknowledged.size(), bytes() >> 20, failures.get(), lastFailure);
  }

  private void run() {
    try {
      while (true) {
        var _ = put(SMALL_BYTES);
        Map.Entry<Integer, Integer> object =
            acknowledged.ceilingEntry(ThreadLocalRandom.current().nextInt(numbers.get()));
        if (object != null) {
          var _ = verify(object);
        }
        Thread.sleep(PAUSE);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      violations.add("the S3 load ended: " + e);
    }
  }

  private int put(int bytes) {
    int number = numbers.getAndIncrement();
    int status =
        send(
            Request.of("PUT", resource(number), content(number, bytes)),
            OutputStream.nullOutputStream());
    if (status == 200) {
      acknowledged.put(number, bytes);
    }
    return status;
  }

  /** Records a wrong response. Returns false if the request failed. */
  private boolean verify(Map.Entry<Integer, Integer> object) {
    int number = object.getKey();
    ByteArrayOutputStream body = new ByteArrayOutputStream(object.getValue());
    int status = send(Request.of("GET", resource(number)), body);
    if (status == 404 && acknowledged.containsKey(number)) {
      violations.add(resource(number) + " was acknowledged and is lost");
    } else if (status == 200
        && !Arrays.equals(body.toByteArray(), content(number, object.getValue()))) {
      violations.add(resource(number) + " has other content than was acknowledged");
    }
    return status == 200 || status == 404;
  }

  private int send(Request request, OutputStream body) {
    List<String> current = endpoints.get();
    String endpoint = current.get(ThreadLocalRandom.current().nextInt(current.size()));
    try (S3Connection s3 =
        new S3Connection(S3Endpoint.parse("http://" + endpoint), signer, TIMEOUT)) {
      Response response = s3.send(request, body);
      if (!response.isSuccess() && response.status() != DISK_FULL) {
        recordFailure(request, response.toString());
      }
      return response.status();
    } catch (IOException e) {
      recordFailure(request, e.toString());
      return NO_RESPONSE;
    }
  }

  private void recordFailure(Request request, String cause) {
    failures.incrementAndGet();
    lastFailure = request.method() + " " + cause;
  }

  private static boolean retry(BooleanSupplier attempt) throws InterruptedException {
    for (int i = 0; i < ATTEMPTS; i++) {
      if (attempt.getAsBoolean()) {
        return true;
      }
      Thread.sleep(PAUSE);
    }
    return false;
  }

  private static String resource(int number) {
    return BUCKET + "/" + number;
  }

  private static byte[] content(int number, int bytes) {
    byte[] content = new byte[bytes];
    new SplittableRandom(number).nextBytes(content);
    return content;
  }

  @Override
  public void close() {
    background.interrupt();
  }
}
