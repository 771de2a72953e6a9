/**
 * The table of all errors.
 *
 * <p>{@code ErrorCode} has one row per error: gRPC status and text (etcd's text where etcd's
 * clients compare it), S3 code, HTTP status, errno, exit code, a hint, and the {@code Effect},
 * which decides about retries. Server layers throw {@code TrivetException}, and only {@code
 * api.edge} converts it to a status. The client reads the row's name from the [trivet-error]
 * trailer.
 *
 * <p>Depends on neither the server nor the client.
 */
@NullMarked
package dev.trivet.errors;

import org.jspecify.annotations.NullMarked;
