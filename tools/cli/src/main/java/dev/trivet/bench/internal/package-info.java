/** What the benchmarks of file systems have in common: timing, programs and workspaces. */
@NullMarked
package dev.trivet.bench.internal;

import org.jspecify.annotations.NullMarked;
