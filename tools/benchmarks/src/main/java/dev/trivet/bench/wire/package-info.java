/**
 * A minimal gRPC client for load generators, with no thread, timer or future per call, so that it
 * leaves the CPU to the servers.
 *
 * <p>{@code WireClient} owns the single thread, and {@code WireConnection} implements the protocol
 * and delivers responses to each call's {@code Receiver}. It never retries or reconnects.
 *
 * <p>Sources: RFC 9113 (HTTP/2), RFC 7541 (HPACK, by Netty), gRPC over HTTP/2.
 */
@NullMarked
package dev.trivet.bench.wire;

import org.jspecify.annotations.NullMarked;
