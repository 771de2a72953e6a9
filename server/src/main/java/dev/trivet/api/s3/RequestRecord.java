package dev.trivet.api.s3;

import dev.trivet.api.audit.AuditDetails;
import dev.trivet.api.audit.AuditLog;
import dev.trivet.api.metrics.RequestMetrics;
import dev.trivet.api.s3.auth.Identity;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.errors.S3Exception;
import dev.trivet.api.s3.http.Exchange;
import dev.trivet.api.s3.http.RequestTarget;
import dev.trivet.proto.monitor.AuditEntry;
import org.jspecify.annotations.Nullable;

/** What is known about one request, for the metrics and the audit log. Confined to its thread. */
final class RequestRecord {
  private final Exchange exchange;
  private final long startNanos = System.nanoTime();
  private @Nullable RequestTarget target;
  private @Nullable Operation operation;
  private @Nullable S3Call call;
  private String result = AuditLog.OK;

  /** A download can fail after its status was sent. 0 unless the request has failed. */
  private int failureStatus;

  RequestRecord(Exchange exchange) {
    this.exchange = exchange;
  }

  void parsed(RequestTarget target) {
    this.target = target;
  }

  void routed(Operation operation, S3Call call) {
    this.operation = operation;
    this.call = call;
  }

  void failed(int status, String code) {
    failureStatus = status;
    result = code;
  }

  /** Counts the request, and audits it if its operation calls for that. */
  void end(Routes routes, RequestMetrics metrics, AuditLog audit) {
    Operation known = operation == null ? intended(routes) : operation;
    metrics
        .s3(known == null ? "Other" : known.name())
        .record(
            target == null ? "" : target.bucket(),
            failureStatus == 0 ? exchange.status() : failureStatus,
            System.nanoTime() - startNanos,
            exchange.receivedBytes(),
            exchange.sentBytes());
    if (known != null && target != null) {
      switch (known.kind()) {
        case PLAIN -> {}
        case ADMIN -> audit.record(entry(known, target));
        case DELETION -> audit.recordDeletion(entry(known, target));
      }
    }
  }

  /** The operation of a request that was rejected before it was routed. */
  private @Nullable Operation intended(Routes routes) {
    try {
      return target == null
          ? null
          : routes.find(exchange.method(), target, /* isS3Client= */ false);
    } catch (S3Exception _) {
      return null;
    }
  }

  private AuditEntry entry(Operation known, RequestTarget named) {
    Identity identity = call == null ? Identity.ANONYMOUS : call.identity();
    AuditDetails details =
        new AuditDetails()
            .add("access_key_id", identity.accessKeyId())
            .add("bucket", named.bucket())
            .add("key", named.key())
            .add("version_id", named.query().getOrDefault("versionId", ""));
    if (call != null && !call.deleted().isEmpty()) {
      details.add("deleted", call.deleted().size());
      call.deleted().forEach(details::addFields);
    }
    return AuditEntry.newBuilder()
        .setUser(identity.user())
        .setAddress(exchange.remoteAddress())
        .setVia("s3")
        .setAction(known.name())
        .setResult(result)
        .setDetails(details.toString())
        .build();
  }
}
