/**
 * Reads from Docker the facts by which the cluster decides whether services survive their server.
 * {@link ServerSurvey} describes one server, and {@link SwarmSurvey} what a manager knows. Neither
 * reads a container's log or reports its environment.
 */
@NullMarked
package dev.trivet.docker.swarm;

import org.jspecify.annotations.NullMarked;
