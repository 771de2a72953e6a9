/**
 * The client port, which serves gRPC and HTTP/1.1 on one address because etcd's clients know a
 * member by a single URL.
 *
 * <p>Start reading at {@code ClientPort}. {@code grpc.ProtocolDetector} passes a connection with an
 * HTTP/2 preface to gRPC, and any other to {@code http.HttpConnections}.
 *
 * <p>Guarantees: each HTTP connection handles one request at a time, in order. Bodies, headers,
 * connections and idle time are limited. Handlers run on virtual threads and may block; event loops
 * run only the calls of a {@code NonBlockingService}.
 */
@NullMarked
package dev.trivet.api.port;

import org.jspecify.annotations.NullMarked;
