/** Tests of the rule for which tasks may move. */
@NullMarked
package dev.trivet.swarm.docker.internal.moves;

import org.jspecify.annotations.NullMarked;
