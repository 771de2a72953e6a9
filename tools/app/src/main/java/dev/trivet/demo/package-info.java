/**
 * {@code trivet demo}: starts three nodes, kills the leader, and verifies that nothing was lost.
 * Every figure that it prints was just measured.
 *
 * <p>Start reading at {@code Demo}. {@code Writers} and {@code SeenEvents} record the acknowledged
 * writes and events, and {@code KeyProof} compares them with the final state. {@code KeptCluster}
 * tracks nodes that keep running afterwards. The demo uses only the client API.
 */
@NullMarked
package dev.trivet.demo;

import org.jspecify.annotations.NullMarked;
