/**
 * Runs Trivet in Docker for a test, without TLS or authentication.
 *
 * <p>{@link dev.trivet.testcontainers.TrivetContainer} is one node. {@link
 * dev.trivet.testcontainers.TrivetCluster} is three, which a test can kill, pause and disconnect.
 */
@NullMarked
package dev.trivet.testcontainers;

import org.jspecify.annotations.NullMarked;
