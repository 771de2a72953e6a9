/**
 * A small blocking client for the Docker Engine API, over a Unix socket or ssh. The installer and
 * the volume driver's agent use it.
 *
 * <p>Start reading at {@link dev.trivet.swarm.docker.Daemon}. Code that reads a response uses the
 * records of {@code internal.api}, and not {@link dev.trivet.swarm.docker.Json}. Nothing here knows
 * Trivet's deployment, and nothing is thread-safe. Errors never quote a request's body, which may
 * be a secret.
 */
@NullMarked
package dev.trivet.swarm.docker;

import org.jspecify.annotations.NullMarked;
