/**
 * {@code trivet swarm drill}: moves a service to each other server, and measures how long it is
 * away. Start reading at {@link dev.trivet.installer.drill.Drill}.
 */
@NullMarked
package dev.trivet.installer.drill;

import org.jspecify.annotations.NullMarked;
