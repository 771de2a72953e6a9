package dev.trivet.api.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.trivet.api.edge.Statuses;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Calls any RPC or HTTP route of a node, and returns the outcome as text. */
final class NodeCalls implements AutoCloseable {
  static final String OK = "OK ";

  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final S3Node node;

  NodeCalls(S3Node node) {
    this.node = node;
  }

  /** A request of the method, from protobuf's text format. */
  static Message request(MethodDescriptor<?, ?> method, String text) {
    Message.Builder request =
        ((Message) method.parseRequest(InputStream.nullInputStream())).toBuilder();
    try {
      TextFormat.merge(text, request);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
    return request.build();
  }

  /**
   * Sends one request. Each queue element is a response after {@link #OK}, or how the call ended.
   */
  static <Q, A> BlockingQueue<String> open(
      Channel channel, MethodDescriptor<Q, A> method, Message request) {
    BlockingQueue<String> outcomes = new LinkedBlockingQueue<>();
    ClientCall<Q, A> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(A response) {
            outcomes.add(OK + TextFormat.printer().printToString((Message) response));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            byte[] message = trailers.get(Statuses.MESSAGE);
            outcomes.add(
                status.getCode()
                    + " "
                    + (message == null ? status.getDescription() : new String(message, UTF_8)));
          }
        },
        new Metadata());
    call.request(Integer.MAX_VALUE);
    call.sendMessage(method.parseRequest(request.toByteString().newInput()));
    call.halfClose();
    return outcomes;
  }

  static String next(BlockingQueue<String> outcomes) {
    try {
      return Objects.requireNonNull(
          outcomes.poll(LIMIT.toSeconds(), TimeUnit.SECONDS), "an outcome");
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** The first outcome of a call. */
  static String call(Channel channel, MethodDescriptor<?, ?> method, String request) {
    return next(open(channel, method, request(method, request)));
  }

  Channel withToken(String token) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return ClientInterceptors.intercept(
        node.grpc(), MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** Logs in at the console, and returns the cookie as NAME=TOKEN. */
  String logIn(String user) {
    String body = "{\"name\":\"%s\",\"password\":\"secret-%s\"}".formatted(user, user);
    String cookie =
        send(route("/ui/login").POST(BodyPublishers.ofString(body)))
            .headers()
            .firstValue("set-cookie")
            .orElseThrow();
    return cookie.substring(0, cookie.indexOf(';'));
  }

  static String tokenIn(String cookie) {
    return cookie.substring(cookie.indexOf('=') + 1);
  }

  /** The status and the body. The cookie's token also goes into the gateway's header. */
  String http(String method, String path, String cookie, String body) {
    HttpRequest.Builder request = route(path).method(method, BodyPublishers.ofString(body));
    if (!cookie.isEmpty()) {
      request.header("Cookie", cookie).header("Authorization", tokenIn(cookie));
    }
    return outcome(request);
  }

  String outcome(HttpRequest.Builder request) {
    HttpResponse<String> response = send(request);
    return (response.statusCode() < 300 ? OK : response.statusCode() + " ") + response.body();
  }

  private HttpRequest.Builder route(String path) {
    return HttpRequest.newBuilder(URI.create("http://" + node.grpc().authority() + path))
        .header("X-Trivet-Console", "1");
  }

  private HttpResponse<String> send(HttpRequest.Builder request) {
    return http.sendAsync(request.build(), BodyHandlers.ofString())
        .orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS)
        .join();
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
