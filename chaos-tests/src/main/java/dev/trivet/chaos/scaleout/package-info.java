/**
 * A cluster of more than three nodes, each on a small disk of its own. {@code ScaleOut} checks that
 * growing, draining and healing lose nothing, and {@code CapacityBench} measures them. Both run on
 * a {@code Testbed}.
 */
@NullMarked
package dev.trivet.chaos.scaleout;

import org.jspecify.annotations.NullMarked;
