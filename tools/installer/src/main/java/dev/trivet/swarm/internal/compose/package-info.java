/**
 * Reads Compose files through Docker's own tools, and writes stack files. Start reading at {@link
 * dev.trivet.swarm.internal.compose.ComposeProject}. Nothing here talks to a daemon.
 */
@NullMarked
package dev.trivet.swarm.internal.compose;

import org.jspecify.annotations.NullMarked;
