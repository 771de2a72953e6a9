/**
 * A cluster of real node processes on one machine, for the demo and the tests. Start reading at
 * {@code LocalCluster}. It stops only processes that it started.
 */
@NullMarked
package dev.trivet.local;

import org.jspecify.annotations.NullMarked;
