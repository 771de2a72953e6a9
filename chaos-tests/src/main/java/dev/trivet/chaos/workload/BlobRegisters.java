package dev.trivet.chaos.workload;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.chaos.history.register.RegisterCall;
import dev.trivet.chaos.history.register.RegisterResponse;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Precondition;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Registers as blobs. Each has its value in the first line and random bytes after it, so that some
 * are inline and others in extents. A compare expects the version with which the value was seen,
 * since no value is written twice.
 */
final class BlobRegisters implements RegisterStore {
  private static final String BUCKET = "registers";
  private static final int SMALL_BYTES = 4 << 10;
  private static final int LARGE_BYTES = 192 << 10;

  private final Map<String, Long> versions = new ConcurrentHashMap<>();
  private final Map<Long, String> values = new ConcurrentHashMap<>();
  private final AtomicLong reads = new AtomicLong();

  @Override
  public void prepare(List<String> endpoints) throws InterruptedException {
    try (TrivetClient client = Clusters.connect(endpoints)) {
      Waiting.untilAnswered("a bucket for registers", () -> client.blobs().ensureBucket(BUCKET));
    }
  }

  @Override
  public RegisterResponse ask(WorkloadClients.Client caller, RegisterCall call) {
    TrivetClient client = caller.connection();
    return switch (call) {
      case RegisterCall.Get(String key) -> read(client, key);
      case RegisterCall.Put(String key, String value) -> {
        put(client, key, value, Precondition.getDefaultInstance());
        yield new RegisterResponse.Done(0);
      }
      case RegisterCall.Create(String key, String value) ->
          swap(client, key, value, Precondition.newBuilder().setMustBeAbsent(true).build());
      case RegisterCall.CompareAndSet(String key, String expected, String value) ->
          swap(
              client,
              key,
              value,
              Precondition.newBuilder().setVersionIs(versions.getOrDefault(expected, 0L)).build());
      case RegisterCall.Delete(String key) -> {
        Optional<Boolean> deleted =
            found(() -> {
              client.blobs().delete(BUCKET, key);
              return true;
            });
        yield new RegisterResponse.Deleted(deleted.isPresent(), 0);
      }
    };
  }

  @Override
  public boolean tellsRevisions() {
    return false;
  }

  private RegisterResponse read(TrivetClient client, String key) {
    return found(() -> value(client, key))
        .<RegisterResponse>map(value -> new RegisterResponse.Value(value, 0, 0))
        .orElseGet(() -> new RegisterResponse.Absent(0));
  }

  /**
   * Every second read skips the content and uses only the version, if that version's value is
   * known.
   */
  private String value(TrivetClient client, String key) {
    if (reads.incrementAndGet() % 2 == 0) {
      String known = values.get(client.blobs().head(BUCKET, key).getVersion());
      if (known != null) {
        return known;
      }
    }
    return whole(client, key);
  }

  private String whole(TrivetClient client, String key) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    try {
      Manifest manifest = client.blobs().get(BUCKET, key, content);
      String value = value(content.toByteArray());
      learn(value, manifest);
      return value;
    } catch (IOException e) {
      throw new UncheckedIOException("memory could not be written to", e);
    }
  }

  private void learn(String value, Manifest manifest) {
    versions.put(value, manifest.getVersion());
    values.put(manifest.getVersion(), value);
  }

  private RegisterResponse swap(
      TrivetClient client, String key, String value, Precondition precondition) {
    try {
      put(client, key, value, precondition);
      return new RegisterResponse.Swapped(true, 0);
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.PRECONDITION_FAILED) {
        return new RegisterResponse.Swapped(false, 0);
      }
      throw e;
    }
  }

  /** A single attempt, because a retry could see the effect of the first. */
  private void put(TrivetClient client, String key, String value, Precondition precondition) {
    PutBlobHeader header =
        PutBlobHeader.newBuilder()
            .setBucket(BUCKET)
            .setKey(key)
            .setPrecondition(precondition)
            .build();
    try {
      learn(value, client.blobs().put(header, new ByteArrayInputStream(content(value))));
    } catch (IOException e) {
      throw new UncheckedIOException("bytes in memory could not be read", e);
    }
  }

  /** Empty if there is no such blob. */
  private static <T> Optional<T> found(Supplier<T> call) {
    try {
      return Optional.of(call.get());
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.OBJECT_NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
  }

  static byte[] content(String value) {
    byte[] line = (value + "\n").getBytes(StandardCharsets.UTF_8);
    Random random = new Random(value.hashCode());
    byte[] rest = new byte[random.nextInt(random.nextBoolean() ? SMALL_BYTES : LARGE_BYTES)];
    random.nextBytes(rest);
    byte[] content = Arrays.copyOf(line, line.length + rest.length);
    System.arraycopy(rest, 0, content, line.length, rest.length);
    return content;
  }

  private static String value(byte[] content) {
    int end = 0;
    while (content[end] != '\n') {
      end++;
    }
    return new String(content, 0, end, StandardCharsets.UTF_8);
  }
}
