/**
 * Docker's responses as records. Start reading at {@link DockerApi}, which has the requests to any
 * daemon, and {@link SwarmApi}, which has those that need a manager.
 *
 * <p>Each response is parsed once, and only this package knows the names of its fields. A response
 * that lacks a required field, or has a field of the wrong type, is a DOCKER_FAILED that names the
 * field. Docker leaves out what is empty, zero or false, so any list, map or flag may be empty or
 * false. Each other component says if it can be absent.
 *
 * <p>The records are immutable, and have only the fields that Trivet needs. One whose JSON is
 * compared or sent back also has that as a {@link Document}, so that the other fields survive.
 *
 * <p>To add a field, read it in its record's {@code parse}, and state its value in {@code
 * ResponsesContract}. That test fails for a component that no recorded response fills, and {@code
 * chaos-tests/swarm/record-responses} records new ones.
 */
@NullMarked
package dev.trivet.docker.model;

import org.jspecify.annotations.NullMarked;
