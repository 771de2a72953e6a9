/** {@code trivet bucket}, and what {@code trivet blob} shares with it. */
@NullMarked
package dev.trivet.cli.internal.buckets;

import org.jspecify.annotations.NullMarked;
