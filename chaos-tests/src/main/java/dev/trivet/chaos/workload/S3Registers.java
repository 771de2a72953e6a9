package dev.trivet.chaos.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.chaos.history.register.RegisterCall;
import dev.trivet.chaos.history.register.RegisterResponse;
import dev.trivet.client.TrivetClient;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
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
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Registers as S3 objects, written with {@code If-Match} and {@code If-None-Match}. A value
 * determines its object's content and therefore its ETag, and no value is written twice. No request
 * is retried. As in the other workloads, half of the clients stay with one node, and the others
 * move on after a failure.
 */
final class S3Registers implements RegisterStore {
  private static final String BUCKET = "s3-registers";
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final List<S3Endpoint> s3Endpoints;

  /** By client: how often it has moved to the next node. */
  private final Map<Integer, Integer> moves = new ConcurrentHashMap<>();

  private volatile @Nullable S3Signer signer;

  S3Registers(List<String> s3Endpoints) {
    this.s3Endpoints =
        s3Endpoints.stream().map(address -> S3Endpoint.parse("http://" + address)).toList();
  }

  @Override
  public void prepare(List<String> endpoints) throws InterruptedException {
    try (TrivetClient client = Clusters.connect(endpoints)) {
      Waiting.untilAnswered(
          "a bucket and an access key for S3 registers",
          () -> {
            client.blobs().ensureBucket(BUCKET);
            AccessKey key = client.access().createAccessKey("chaos");
            signer = new S3Signer(key.getAccessKeyId(), key.getSecretAccessKey(), "us-east-1");
          });
    }
  }

  @Override
  public RegisterResponse ask(WorkloadClients.Client client, RegisterCall call) {
    int node = client.number() / 2 + moves.getOrDefault(client.number(), 0);
    S3Endpoint endpoint = s3Endpoints.get(node % s3Endpoints.size());
    try (S3Connection s3 = new S3Connection(endpoint, Objects.requireNonNull(signer), TIMEOUT)) {
      String object = BUCKET + "/" + call.key();
      return switch (call) {
        case RegisterCall.Get _ -> get(s3, object);
        case RegisterCall.Put(_, String value) -> done(put(s3, object, value, Map.of()));
        case RegisterCall.Create(_, String value) ->
            swapped(put(s3, object, value, Map.of("If-None-Match", "*")));
        case RegisterCall.CompareAndSet(_, String expected, String value) ->
            swapped(put(s3, object, value, Map.of("If-Match", etag(expected))));
        case RegisterCall.Delete _ ->
            done(s3.send(Request.of("DELETE", object), OutputStream.nullOutputStream()));
      };
    } catch (IOException e) {
      if (client.number() % 2 == 0) {
        moves.merge(client.number(), 1, Integer::sum);
      }
      throw ErrorCode.OUTCOME_UNKNOWN.exception("the S3 request failed: " + e.getMessage(), e);
    }
  }

  @Override
  public boolean tellsRevisions() {
    return false;
  }

  private static RegisterResponse get(S3Connection s3, String object) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    Response response = s3.send(Request.of("GET", object), body);
    if (isAbsent(response)) {
      return new RegisterResponse.Absent(0);
    }
    requireSuccess(response);
    String value = body.toString(UTF_8).split("\n", 2)[0];
    if (!Arrays.equals(body.toByteArray(), BlobRegisters.content(value))
        || !etag(value).equals(response.headers().get("etag"))) {
      throw ErrorCode.DATA_CORRUPT.exception(
          object + " has a content or ETag that was never written");
    }
    return new RegisterResponse.Value(value, 0, 0);
  }

  private static Response put(
      S3Connection s3, String object, String value, Map<String, String> conditions)
      throws IOException {
    Request request = new Request("PUT", object, conditions, List.of(BlobRegisters.content(value)));
    return s3.send(request, OutputStream.nullOutputStream());
  }

  private static RegisterResponse done(Response response) throws IOException {
    requireSuccess(response);
    return new RegisterResponse.Done(0);
  }

  /** If-Match on an absent object fails with NoSuchKey, not with PreconditionFailed. */
  private static RegisterResponse swapped(Response response) throws IOException {
    if (response.status() == 412 || isAbsent(response)) {
      return new RegisterResponse.Swapped(false, 0);
    }
    requireSuccess(response);
    return new RegisterResponse.Swapped(true, 0);
  }

  private static boolean isAbsent(Response response) {
    return response.error().contains("<Code>NoSuchKey</Code>");
  }

  private static void requireSuccess(Response response) throws IOException {
    if (!response.isSuccess()) {
      throw new IOException(response.toString());
    }
  }

  private static String etag(String value) {
    byte[] md5 = Digests.md5().digest(BlobRegisters.content(value));
    return "\"" + HexFormat.of().formatHex(md5) + "\"";
  }
}
