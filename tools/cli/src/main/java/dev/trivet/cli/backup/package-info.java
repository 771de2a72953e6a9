/**
 * The commands {@code trivet backup} and {@code trivet standby}, and the options that they share.
 */
@NullMarked
package dev.trivet.cli.backup;

import org.jspecify.annotations.NullMarked;
