/** Tests of the Docker client. */
@NullMarked
package dev.trivet.swarm.docker;

import org.jspecify.annotations.NullMarked;
