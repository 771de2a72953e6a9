/**
 * Reads Compose files through Docker's own tools, and writes stack files. Start reading at {@link
 * dev.trivet.installer.compose.ComposeProject}. Nothing here talks to a daemon.
 */
@NullMarked
package dev.trivet.installer.compose;

import org.jspecify.annotations.NullMarked;
