/**
 * Spares: further replicas of a swarm service, which wait on other servers for its exclusive
 * volumes.
 *
 * <p>Fencing alone keeps two servers from writing, and the rule of one container at a time keeps
 * two containers of one server from it. Everything else here decides when a takeover is wanted. See
 * ADR 12.
 */
@NullMarked
package dev.trivet.driver.docker.spares;

import org.jspecify.annotations.NullMarked;
