/**
 * The HTTP/1.1 connections of the client port and the S3 port: decoding, pipelining, backpressure,
 * timeouts and the connection limit.
 *
 * <p>Start reading at {@link dev.trivet.api.http.HttpConnection}. A port supplies its {@code
 * HttpSettings}, and a {@code RequestHandler} for each request. Connections and handlers are
 * confined to their event loops.
 */
@NullMarked
package dev.trivet.api.http;

import org.jspecify.annotations.NullMarked;
