package dev.trivet.api.http;

import io.netty.handler.codec.http.HttpDecoderConfig;
import java.time.Duration;
import org.slf4j.Marker;

/**
 * The limits of one port's connections.
 *
 * @param maxConnections further connections are closed at once
 * @param maxQueuedMessages the heads and body chunks of pipelined requests that a connection may
 *     hold. Pausing reads does not bound them: Netty reads all that is left once the client shuts
 *     down its side
 * @param idleTimeout how long a client may take to send a request's head, or to accept a write
 * @param drainTimeout how long the rest of a body is read and discarded after the response. Many
 *     clients read only after sending everything, and closing earlier could destroy the response
 * @param decoding the size limits of the request line, the headers and a body chunk
 * @param failureEvent the log event id for a connection that fails
 */
public record HttpSettings(
    int maxConnections,
    int maxQueuedMessages,
    Duration idleTimeout,
    Duration drainTimeout,
    HttpDecoderConfig decoding,
    Marker failureEvent) {}
