/**
 * The operations of {@code trivet swarm} that only the command line offers. They follow the rules
 * of {@code dev.trivet.swarm}, but are not API.
 */
@NullMarked
package dev.trivet.swarm.internal.operations;

import org.jspecify.annotations.NullMarked;
