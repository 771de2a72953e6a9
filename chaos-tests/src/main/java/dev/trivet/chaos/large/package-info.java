/**
 * Clusters with millions of files and objects. {@code Generator} builds their data directories
 * without running a node, and {@code LargeBench} measures real processes on them.
 */
@NullMarked
package dev.trivet.chaos.large;

import org.jspecify.annotations.NullMarked;
