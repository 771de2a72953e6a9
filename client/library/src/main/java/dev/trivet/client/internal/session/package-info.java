/**
 * A client's session on a volume, for mounts and for commands that access files. Not part of the
 * API.
 *
 * <p>Start at {@code ClientSession}, which keeps alive what a {@code SessionGrant} has obtained.
 * {@code SessionCalls} has the requests, and {@code SessionRetries} their retry loop. The package
 * does not log: it reports to a {@code SessionListener}.
 */
@NullMarked
package dev.trivet.client.internal.session;

import org.jspecify.annotations.NullMarked;
