/** Tests of adoptions with the real Compose, Docker and volume driver. */
@NullMarked
package dev.trivet.swarm.internal.adopt;

import org.jspecify.annotations.NullMarked;
