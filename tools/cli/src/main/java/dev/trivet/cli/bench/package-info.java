/** The {@code trivet bench} commands. The load generators are in {@code dev.trivet.bench}. */
@NullMarked
package dev.trivet.cli.bench;

import org.jspecify.annotations.NullMarked;
