/**
 * Runs all periodic work of a node or a driver. It is below every layer, and knows none of them.
 *
 * <p>A class describes its work as a {@code Duty}: a step, and when to repeat it. A {@code
 * DutyRunner} gives each duty a thread, so a stalled one holds up no other. {@code DutyLoop} has
 * the rules for failures, and {@code DutyHealth} decides when a duty is overdue.
 */
@NullMarked
package dev.trivet.duties;

import org.jspecify.annotations.NullMarked;
