/** The {@code trivet bench} commands. The load generators are in {@code dev.trivet.bench}. */
@NullMarked
package dev.trivet.bench.commands;

import org.jspecify.annotations.NullMarked;
