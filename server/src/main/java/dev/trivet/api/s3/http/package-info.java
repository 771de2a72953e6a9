/**
 * Blocking requests for the S3 port, on the connections of {@code api.http}.
 *
 * <p>Start with {@link dev.trivet.api.s3.http.HttpServer}. A {@code BlockingRequest} runs on an
 * event loop and starts one virtual thread per request, which sees the request as a blocking {@link
 * dev.trivet.api.s3.http.Exchange}. Buffers are bounded in both directions: the socket is not read
 * while a body is queued, and a writer blocks while the socket is full.
 */
@NullMarked
package dev.trivet.api.s3.http;

import org.jspecify.annotations.NullMarked;
