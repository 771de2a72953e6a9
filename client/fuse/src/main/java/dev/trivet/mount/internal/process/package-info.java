/** Serves a mount from a child process. */
@NullMarked
package dev.trivet.mount.internal.process;

import org.jspecify.annotations.NullMarked;
