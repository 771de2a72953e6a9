/**
 * Decides which tasks may be taken from their server. Start reading at {@link
 * dev.trivet.docker.moves.EvictionRule}, which evictions, {@code trivet swarm status} and the drill
 * share. It predicts what swarm's orchestrator and scheduler would do, from a {@link
 * dev.trivet.docker.moves.SwarmView} and without I/O. See ADR 14.
 */
@NullMarked
package dev.trivet.docker.moves;

import org.jspecify.annotations.NullMarked;
