/** {@code trivet standby}. Start at {@code StandbyCommand}. */
@NullMarked
package dev.trivet.cli.internal.standby;

import org.jspecify.annotations.NullMarked;
