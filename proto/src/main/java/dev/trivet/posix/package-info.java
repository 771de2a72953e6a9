/**
 * The constants and pure rules of a volume's files.
 *
 * <p>The state machine applies them, and a mount applies them first to predict its results: a
 * difference between the two would fence the mount. Rules reject with a {@code TrivetException}.
 * Nodes store their results and rejection texts, so the rules must be deterministic, and any
 * change, also of the order of checks, needs a new feature level.
 *
 * <p>Source: POSIX.1-2024; inode(7) and renameat2(2) for what is specific to Linux.
 */
@NullMarked
package dev.trivet.posix;

import org.jspecify.annotations.NullMarked;
