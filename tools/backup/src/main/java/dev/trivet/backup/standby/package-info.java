/** Updates a standby from a repository. Start at {@code StandbyUpdate}. */
@NullMarked
package dev.trivet.backup.standby;

import org.jspecify.annotations.NullMarked;
