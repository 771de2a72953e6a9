/** The command {@code trivet backup}. */
@NullMarked
package dev.trivet.cli.backup;

import org.jspecify.annotations.NullMarked;
