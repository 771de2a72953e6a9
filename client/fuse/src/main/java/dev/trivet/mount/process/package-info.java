/**
 * Serves a mount from a child process, so that the parent can use the files. A JVM that serves its
 * own mount deadlocks when the kernel waits for it while it exits, collects garbage or has no free
 * carrier thread.
 *
 * <p>Start at {@code ChildMount}, the parent's side; {@code ParentLink} is the child's. They
 * exchange the messages of {@code mount_process.proto} over the child's standard streams, so
 * credentials are never in a file or on a command line. The child closes the mount when its input
 * ends, which also happens when the parent dies.
 *
 * <p>Serving files never waits for the parent, whose threads may all be waiting for those files.
 */
@NullMarked
package dev.trivet.mount.process;

import org.jspecify.annotations.NullMarked;
