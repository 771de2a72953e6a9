/** Tests of the rule for which tasks may move. */
@NullMarked
package dev.trivet.docker.moves;

import org.jspecify.annotations.NullMarked;
