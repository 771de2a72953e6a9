/**
 * A standby: a read-only cluster whose content is that of another cluster's backup. Start with
 * {@link dev.trivet.state.standby.StandbySteps}, which receives an update, and then {@link
 * dev.trivet.state.standby.StandbyWork}, which completes it.
 *
 * <p>Invariants: every view shows exactly one backup. Each copied row comes from one chunk of that
 * backup, apart from parts and the current values of keys. Nothing else changes these rows, except
 * that sessions note themselves in those of their volume. One restore job holds a reference to
 * every extent and set of parts, so no count reaches zero during an update.
 *
 * <p>Writes are confined to the apply thread.
 */
@NullMarked
package dev.trivet.state.standby;

import org.jspecify.annotations.NullMarked;
