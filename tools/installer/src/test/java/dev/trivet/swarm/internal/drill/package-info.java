/** Tests of drills on a scripted Docker API. */
@NullMarked
package dev.trivet.swarm.internal.drill;

import org.jspecify.annotations.NullMarked;
