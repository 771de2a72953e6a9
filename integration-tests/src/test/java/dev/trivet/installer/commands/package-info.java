/** Parts of the swarm installer against real programs, without a cluster. */
@NullMarked
package dev.trivet.installer.commands;

import org.jspecify.annotations.NullMarked;
