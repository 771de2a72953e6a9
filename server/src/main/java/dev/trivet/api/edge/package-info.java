/**
 * What all services share: mapping errors to statuses, waiting for the log, and stream flow
 * control.
 *
 * <p>{@code Statuses} is the only class that builds a gRPC status, always from an {@code
 * ErrorCode}. {@code Calls} serves unary calls; {@code RequestStream} and {@code ReplyStream} serve
 * streams with backpressure. {@code LeaderWait} waits out an election for clients that do not
 * retry, and {@code LeaderNaming} adds the leader's address to every response.
 *
 * <p>{@code RequestMemory} is the budget for parsed requests, and {@code ProtobufOverhead} measures
 * one before it is built.
 *
 * <p>Independent of any protocol's messages.
 */
@NullMarked
package dev.trivet.api.edge;

import org.jspecify.annotations.NullMarked;
