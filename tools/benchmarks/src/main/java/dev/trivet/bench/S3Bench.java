package dev.trivet.bench;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.s3client.S3Connection;
import dev.trivet.s3client.S3Connection.Request;
import dev.trivet.s3client.S3Connection.Response;
import dev.trivet.s3client.S3Endpoint;
import dev.trivet.s3client.S3Signer;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Measures PUT and GET against any S3 server. Uses keys under a random prefix and deletes them when
 * it is closed.
 *
 * <p>A request that starts within the measured time is finished and counted, and the elapsed time
 * includes it, so a few large requests still give an exact rate.
 */
public final class S3Bench implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int BLOCK_BYTES = 256 << 10;
  private static final int UNIQUE_BYTES = 16;

  /** What to measure. */
  public enum Operation {
    PUT,
    GET
  }

  private final S3Load load;
  private final String prefix = "bench-" + UUID.randomUUID() + "/";
  private final List<Client> clients = new ArrayList<>();
  private final ExecutorService threads;

  public S3Bench(S3Load load, S3Signer signer) {
    this.load = load;
    this.threads = Executors.newFixedThreadPool(load.clients());
    for (int i = 0; i < load.clients(); i++) {
      S3Endpoint endpoint = load.endpoints().get(i % load.endpoints().size());
      clients.add(new Client(i, new S3Connection(endpoint, signer, TIMEOUT)));
    }
  }

  /**
   * Creates the bucket if it is missing.
   *
   * @throws TrivetException UNREACHABLE if that fails
   */
  public void prepare() {
    S3Connection connection = clients.getFirst().connection;
    OutputStream discard = OutputStream.nullOutputStream();
    try {
      if (!connection.send(Request.of("HEAD", load.bucket()), discard).isSuccess()) {
        requireSuccess(connection.send(Request.of("PUT", load.bucket()), discard));
      }
    } catch (IOException e) {
      throw ErrorCode.UNREACHABLE.exception(
          "cannot use bucket "
              + load.bucket()
              + " at "
              + load.endpoints().getFirst()
              + ": "
              + e.getMessage(),
          e);
    }
  }

  /**
   * Warms up, then measures.
   *
   * @throws TrivetException UNREACHABLE if no request succeeded
   */
  public LoadReport measure(Operation operation) {
    if (operation == Operation.GET) {
      inParallel(Client::writeMissingObjects);
    }
    if (load.timing().warmup().isPositive()) {
      run(operation, load.timing().warmup());
    }
    Measurement measurement = new Measurement(load.timing().pids());
    Meter all = new Meter();
    all.start();
    run(operation, load.timing().measured());
    all.stop();
    clients.forEach(client -> all.add(client.meter));
    if (all.latencies().getTotalCount() == 0) {
      throw ErrorCode.UNREACHABLE.exception("no request succeeded: " + all.firstError());
    }
    return measurement.end(operation.name().toLowerCase(Locale.ROOT), load.clients(), all);
  }

  private void run(Operation operation, Duration duration) {
    long deadline = System.nanoTime() + duration.toNanos();
    inParallel(client -> client.run(operation, deadline));
  }

  private void inParallel(Consumer<Client> work) {
    List<CompletableFuture<Void>> running =
        clients.stream()
            .map(client -> CompletableFuture.runAsync(() -> work.accept(client), threads))
            .toList();
    try {
      CompletableFuture.allOf(running.toArray(CompletableFuture<?>[]::new)).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof TrivetException cause ? cause : e;
    }
  }

  private static void requireSuccess(Response response) throws IOException {
    if (!response.isSuccess()) {
      throw new IOException(response.toString());
    }
  }

  @Override
  public void close() {
    try (threads) {
      inParallel(Client::deleteObjects);
    } finally {
      clients.forEach(client -> client.connection.close());
    }
  }

  /** Writes and reads its own share of the keys, in a cycle. */
  private final class Client {
    private final int number;
    private final S3Connection connection;
    private final RandomGenerator random = new SplittableRandom();
    private final byte[] block = new byte[(int) Math.min(BLOCK_BYTES, load.sizeBytes())];
    private final int keys = load.objects() / load.clients();
    private Meter meter = new Meter();

    /** The number of successful PUTs. The keys below this and below {@code keys} exist. */
    private long written;

    private long read;

    Client(int number, S3Connection connection) {
      this.number = number;
      this.connection = connection;
      random.nextBytes(block);
    }

    void run(Operation operation, long deadline) {
      meter = new Meter();
      meter.start();
      for (long start = System.nanoTime(); start - deadline < 0; start = System.nanoTime()) {
        try {
          switch (operation) {
            case PUT -> put();
            case GET -> get();
          }
          meter.completed(System.nanoTime() - start);
        } catch (IOException e) {
          meter.failed(String.valueOf(e.getMessage()));
        }
      }
    }

    void writeMissingObjects() {
      try {
        while (written < keys) {
          put();
        }
      } catch (IOException e) {
        throw ErrorCode.UNREACHABLE.exception(
            "cannot write the objects to read: " + e.getMessage(), e);
      }
    }

    /** Gives up at the first failure: the server is probably down. */
    void deleteObjects() {
      try {
        for (int key = 0; key < Math.min(written, keys); key++) {
          var _ = send(Request.of("DELETE", resource(key)));
        }
      } catch (IOException e) {
        throw ErrorCode.UNREACHABLE.exception(
            "cannot delete the objects under "
                + load.bucket()
                + "/"
                + prefix
                + ": "
                + e.getMessage(),
            e);
      }
    }

    private void put() throws IOException {
      var _ = send(new Request("PUT", resource(written), Map.of(), newContent()));
      written++;
    }

    private void get() throws IOException {
      long bytes = send(Request.of("GET", resource(read++))).bodyBytes();
      if (bytes != load.sizeBytes()) {
        throw new IOException("got " + bytes + " bytes instead of " + load.sizeBytes());
      }
    }

    /** Every block starts with new random bytes, so that a server cannot deduplicate it. */
    private List<byte[]> newContent() {
      List<byte[]> parts = new ArrayList<>();
      for (long left = load.sizeBytes(); left > 0; ) {
        byte[] part;
        if (parts.size() % 2 == 0) {
          part = new byte[(int) Math.min(UNIQUE_BYTES, left)];
          random.nextBytes(part);
        } else {
          part = left >= block.length ? block : Arrays.copyOf(block, (int) left);
        }
        parts.add(part);
        left -= part.length;
      }
      return parts;
    }

    private Response send(Request request) throws IOException {
      Response response = connection.send(request, OutputStream.nullOutputStream());
      requireSuccess(response);
      return response;
    }

    private String resource(long turn) {
      return load.bucket() + "/" + prefix + number + "-" + turn % keys;
    }
  }
}
