/** The timing and the temporary directories that the benchmarks of file systems have in common. */
@NullMarked
package dev.trivet.bench.internal;

import org.jspecify.annotations.NullMarked;
