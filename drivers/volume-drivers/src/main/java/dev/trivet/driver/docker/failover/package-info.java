/**
 * Moves the services of a lost server without waiting for swarm's heartbeats.
 *
 * <p>{@code LostServers} has the rule for when a server is lost, which spares use too. {@code
 * Evictions} then pauses the server and removes the tasks that {@code EvictionRule} selects.
 * Fencing keeps volumes safe whatever is decided here. See ADR 14.
 */
@NullMarked
package dev.trivet.driver.docker.failover;

import org.jspecify.annotations.NullMarked;
