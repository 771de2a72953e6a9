/**
 * Constructs all layers and runs them as one node. {@code NodeOptions} is its configuration, and
 * {@code Node} builds it from the bottom up: {@code StorageLayer}, {@code ReplicationLayer}, {@code
 * DataLayer}, {@code PeerLayer}, the duties in {@code BackgroundDuties}, and {@code ApiLayer}.
 */
@NullMarked
package dev.trivet.node;

import org.jspecify.annotations.NullMarked;
