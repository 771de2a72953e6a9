/** Tests of the plan of an adoption, without a Docker daemon. */
@NullMarked
package dev.trivet.swarm.internal.adopt;

import org.jspecify.annotations.NullMarked;
