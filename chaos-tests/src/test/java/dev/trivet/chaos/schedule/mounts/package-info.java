/**
 * Races between the threads of real mounts, on a node in memory that has the real state machine.
 *
 * <p>To add one, write a method that takes a {@link dev.trivet.chaos.schedule.mounts.World}, and
 * list it in {@link dev.trivet.chaos.schedule.mounts.Scenario}. All classes here are controlled, so
 * their sleeps and their clock are virtual.
 */
@NullMarked
package dev.trivet.chaos.schedule.mounts;

import org.jspecify.annotations.NullMarked;
