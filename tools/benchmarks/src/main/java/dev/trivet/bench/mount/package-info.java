/**
 * {@code trivet bench mount}: what applications do to a file system, measured in any directory.
 *
 * <p>{@link dev.trivet.bench.mount.MountBench} runs the {@link dev.trivet.bench.mount.Row rows}. It
 * uses only ordinary file calls and programs, and knows nothing of Trivet.
 */
@NullMarked
package dev.trivet.bench.mount;

import org.jspecify.annotations.NullMarked;
