/**
 * The optional swarm services that make backups or follow them. This knows only Docker, not the
 * cluster.
 */
@NullMarked
package dev.trivet.swarm.repository;

import org.jspecify.annotations.NullMarked;
