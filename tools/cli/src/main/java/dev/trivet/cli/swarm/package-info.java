/** The commands of {@code trivet swarm}. {@link dev.trivet.installer.commands} does their work. */
@NullMarked
package dev.trivet.cli.swarm;

import org.jspecify.annotations.NullMarked;
