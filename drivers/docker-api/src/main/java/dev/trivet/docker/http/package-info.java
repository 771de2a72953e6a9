/**
 * A small blocking client for the Docker Engine API, over a Unix socket or ssh.
 *
 * <p>Start reading at {@link dev.trivet.docker.http.Daemon}. Code that reads a response uses the
 * records of {@code docker.model}. Nothing here knows Trivet's deployment, and nothing is
 * thread-safe. Errors never quote a request's body, which may be a secret.
 */
@NullMarked
package dev.trivet.docker.http;

import org.jspecify.annotations.NullMarked;
