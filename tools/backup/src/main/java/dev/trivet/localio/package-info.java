/**
 * Checks where local files are written, and describes failures in messages for users. {@code
 * DiskMap} and {@code ScratchFile} move to temporary files when they grow, so that the heap of a
 * command does not depend on the amount of data.
 */
@NullMarked
package dev.trivet.localio;

import org.jspecify.annotations.NullMarked;
