package dev.trivet.driver.csi.services;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds a gRPC service from blocking methods. Each call has its own platform thread, because some
 * block in the kernel, and runs to its end even if the caller gives up.
 */
final class UnaryService {
  private static final Logger LOG = LoggerFactory.getLogger(UnaryService.class);

  /** For each method, so that waiting mounts cannot keep out the unmounts that they wait for. */
  private static final int MAX_CALLS = 128;

  interface Method<Q, R> {
    R call(Q request) throws IOException;
  }

  private final ServerServiceDefinition.Builder service;

  UnaryService(String name) {
    this.service = ServerServiceDefinition.builder(name);
  }

  <Q, R> UnaryService add(MethodDescriptor<Q, R> descriptor, Method<Q, R> method) {
    Semaphore calls = new Semaphore(MAX_CALLS);
    service.addMethod(
        descriptor,
        ServerCalls.asyncUnaryCall((request, response) -> {
          if (!calls.tryAcquire()) {
            fail(
                response,
                ErrorCode.TOO_MANY_REQUESTS,
                MAX_CALLS + " such calls are in progress, which is the limit");
            return;
          }
          Thread.ofPlatform()
              .daemon()
              .name("csi-call")
              .start(() -> {
                try {
                  respond(method, request, response);
                } finally {
                  calls.release();
                }
              });
        }));
    return this;
  }

  private static <Q, R> void respond(Method<Q, R> method, Q request, StreamObserver<R> response) {
    try {
      response.onNext(method.call(request));
      response.onCompleted();
    } catch (TrivetException e) {
      fail(response, e.code(), String.valueOf(e.getMessage()));
    } catch (IOException e) {
      fail(response, ErrorCode.LOCAL_IO, e.toString());
    } catch (RuntimeException e) {
      LOG.error("a CSI call failed", e);
      fail(response, ErrorCode.INTERNAL, e.toString());
    }
  }

  private static void fail(StreamObserver<?> response, ErrorCode code, String message) {
    // Callers take most other codes to mean that nothing was created.
    ErrorCode reported = code.isTransient() ? ErrorCode.OUTCOME_UNKNOWN : code;
    response.onError(reported.grpcCode().toStatus().withDescription(message).asException());
  }

  ServerServiceDefinition build() {
    return service.build();
  }
}
