/**
 * Runs real classes under Fray, which lets one thread run at a time and asks a scheduler which.
 *
 * <p>Start at {@link dev.trivet.chaos.schedule.Schedules}, which instruments the classes and starts
 * a JVM with them. There, {@code ScheduleRunner} runs a scenario once for each seed. The seed
 * decides every switch of threads, and time is virtual, so a seed is a schedule that replays. The
 * scenarios are in the package {@code mounts}.
 */
@NullMarked
package dev.trivet.chaos.schedule;

import org.jspecify.annotations.NullMarked;
