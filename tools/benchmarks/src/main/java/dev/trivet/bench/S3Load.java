package dev.trivet.bench;

import dev.trivet.errors.ErrorCode;
import dev.trivet.s3client.S3Endpoint;
import java.util.List;

/**
 * The load of an S3 benchmark: each client has one connection and one request in flight.
 *
 * @param endpoints assigned to the clients round-robin
 * @param objects the number of keys that the clients share
 */
public record S3Load(
    List<S3Endpoint> endpoints,
    String bucket,
    long sizeBytes,
    int clients,
    int objects,
    Timing timing) {
  private static final long MAX_SIZE_BYTES = 5L << 30;
  private static final int MAX_CLIENTS = 256;

  /** Checks the ranges; throws INVALID_ARGUMENT. */
  public S3Load {
    endpoints = List.copyOf(endpoints);
    if (endpoints.isEmpty() || clients < 1 || clients > MAX_CLIENTS || objects < clients) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the load needs an endpoint, 1 to "
              + MAX_CLIENTS
              + " clients, and an object for each client");
    }
    if (sizeBytes < 0 || sizeBytes > MAX_SIZE_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception("an object has at most 5 GiB: got " + sizeBytes);
    }
  }
}
