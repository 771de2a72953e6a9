/**
 * An operator's week: a seeded sequence of deployments, maintenance and faults on the swarm lab.
 *
 * <p>Start reading at {@code Week}. {@code Plan} makes the steps, which {@code Operator}, {@code
 * Restores} and {@code Provider} carry out as shell commands. {@code Observer} and the
 * applications' own {@code Records} say what happened, and {@code Convergence} and {@code
 * Invariants} judge it. All times are milliseconds of this machine's clock, which the containers
 * share.
 */
@NullMarked
package dev.trivet.chaos.week;

import org.jspecify.annotations.NullMarked;
