/** Tests of what a restore under a service selects. */
@NullMarked
package dev.trivet.swarm.internal.restore;

import org.jspecify.annotations.NullMarked;
