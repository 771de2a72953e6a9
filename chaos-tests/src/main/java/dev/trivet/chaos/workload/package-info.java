/**
 * Clients that run throughout a chaos run and record their operations for the checkers.
 *
 * <p>Start reading at {@code HistoryWorkload} and {@code Registers}. {@code WorkloadClients} owns
 * the threads and connections; some clients use all nodes and some only one, so that every node
 * gets requests. {@code Calls} classifies results: an error that does not rule out success counts
 * as unknown. Independent of faults.
 */
@NullMarked
package dev.trivet.chaos.workload;

import org.jspecify.annotations.NullMarked;
