package dev.trivet.api.s3;

import com.google.common.base.Utf8;
import dev.trivet.api.monitor.Monitoring;
import dev.trivet.api.s3.auth.Authenticated;
import dev.trivet.api.s3.auth.RequestHead;
import dev.trivet.api.s3.auth.S3AuthException;
import dev.trivet.api.s3.buckets.Cors;
import dev.trivet.api.s3.call.Backend;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.errors.S3Exception;
import dev.trivet.api.s3.http.Exchange;
import dev.trivet.api.s3.http.RequestTarget;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.netty.handler.codec.http.HttpHeaders;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves one request from its head to its response, which may be an error. Thread-safe. */
final class S3Handler implements Consumer<Exchange> {
  private static final Logger LOG = LoggerFactory.getLogger(S3Handler.class);
  private static final HexFormat HEX = HexFormat.of().withUpperCase();
  private static final int MAX_KEY_BYTES = 1024;

  private final Backend backend;
  private final Routes routes;
  private final Cors cors;
  private final List<String> domains;
  private final Monitoring monitoring;

  /** Starts at random, so that the ids of different nodes and runs do not collide. */
  private final AtomicLong requestIds = new AtomicLong(new SecureRandom().nextLong());

  S3Handler(Backend backend, Routes routes, List<String> domains, Monitoring monitoring) {
    this.monitoring = monitoring;
    this.backend = backend;
    this.routes = routes;
    this.cors = new Cors(backend.objects());
    this.domains = domains;
  }

  @Override
  public void accept(Exchange exchange) {
    String id = HEX.toHexDigits(requestIds.incrementAndGet());
    exchange.responseHeaders().set("x-amz-request-id", id).set("Server", "Trivet");
    RequestRecord record = new RequestRecord(exchange);
    try {
      serve(exchange, record);
    } catch (S3Exception e) {
      Failure failure = new Failure(e.error().status(), e.error().code(), e.getMessage());
      fail(exchange, record, id, failure, e.details(), e.headers());
    } catch (S3AuthException e) {
      fail(
          exchange,
          record,
          id,
          new Failure(e.httpStatus(), e.code(), e.getMessage()),
          e.details(),
          Map.of());
    } catch (TrivetException e) {
      fail(exchange, record, id, Failure.of(e));
    } catch (RuntimeException e) {
      LOG.error("S3 request {} failed unexpectedly", id, e);
      fail(exchange, record, id, Failure.of(ErrorCode.INTERNAL.exception()));
    } finally {
      record.end(routes, monitoring.requests(), monitoring.audit());
    }
  }

  private void serve(Exchange exchange, RequestRecord record) {
    exchange.requireWellFormed();
    String method = exchange.method();
    RequestTarget target =
        RequestTarget.parse(exchange.uri(), exchange.headers().get("Host"), domains);
    record.parsed(target);
    if (method.equals("OPTIONS")) {
      cors.preflight(exchange, target.bucket());
      return;
    }
    cors.addHeaders(exchange, target.bucket());
    Authenticated sender = backend.authenticator().authenticate(head(exchange, target));
    S3Call call = new S3Call(backend, exchange, target, sender);
    boolean isS3Client =
        !sender.identity().isAnonymous() || exchange.headers().contains("amz-sdk-invocation-id");
    Operation operation = routes.find(method, target, isS3Client);
    record.routed(operation, call);
    call.headers().requireSupported(!Routes.isRead(method));
    if (Utf8.encodedLength(target.key()) > MAX_KEY_BYTES) {
      throw S3Error.KEY_TOO_LONG_ERROR.exception("A key has at most " + MAX_KEY_BYTES + " bytes");
    }
    operation.handler().accept(call);
  }

  private static RequestHead head(Exchange exchange, RequestTarget target) {
    Map<String, List<String>> headers = new HashMap<>();
    for (Map.Entry<String, String> header : exchange.headers()) {
      headers
          .computeIfAbsent(header.getKey().toLowerCase(Locale.ROOT), _ -> new ArrayList<>(1))
          .add(header.getValue());
    }
    return new RequestHead(exchange.method(), target.rawPath(), target.rawQuery(), headers);
  }

  private record Failure(int status, String code, @Nullable String message) {
    static Failure of(TrivetException e) {
      // The exception's own text describes Raft's internals.
      String message =
          e.code() == ErrorCode.OUTCOME_UNKNOWN
              ? "The cluster did not confirm the write, which may still be applied. Try again"
              : e.getMessage();
      return new Failure(e.code().httpStatus(), e.code().s3Code(), message);
    }
  }

  private static void fail(Exchange exchange, RequestRecord record, String id, Failure failure) {
    fail(exchange, record, id, failure, Map.of(), Map.of());
  }

  /** If the response has started, closing the connection is what tells the client. */
  private static void fail(
      Exchange exchange,
      RequestRecord record,
      String id,
      Failure failure,
      Map<String, String> details,
      Map<String, String> headers) {
    record.failed(failure.status(), failure.code());
    // The query is left out: it may hold a presigned URL's signature.
    String path = exchange.uri().split("\\?", 2)[0];
    LOG.debug("S3 request {}, {} {}: {}", id, exchange.method(), path, failure);
    if (exchange.isResponseStarted()) {
      return;
    }
    HttpHeaders response = exchange.responseHeaders();
    for (String name : List.copyOf(response.names())) {
      if (!name.startsWith("Access-Control-") && !name.equals("Vary") && !name.equals("Server")) {
        response.remove(name);
      }
    }
    response.set("x-amz-request-id", id).set("Content-Type", "application/xml");
    headers.forEach(response::set);
    XmlWriter xml =
        XmlWriter.plain("Error")
            .add("Code", failure.code())
            .addIfPresent("Message", failure.message());
    details.forEach(xml::add);
    exchange.respond(failure.status(), xml.add("Resource", path).add("RequestId", id).finish());
  }
}
