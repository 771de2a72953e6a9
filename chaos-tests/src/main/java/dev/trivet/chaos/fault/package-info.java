/**
 * The faults: how each is injected and undone, and how to see that it had an effect.
 *
 * <p>Start reading at {@code FaultKind}; {@code Faults} lists them all. A fault picks its targets
 * in a {@code FaultContext} and returns an {@code InjectedFault}, whose {@code Evidence} is
 * collected before it is undone. A fault without evidence fails the run, because it tested nothing.
 * {@code Schedule} derives the order from a seed.
 *
 * <p>Independent of workloads and checkers. Not thread-safe.
 */
@NullMarked
package dev.trivet.chaos.fault;

import org.jspecify.annotations.NullMarked;
