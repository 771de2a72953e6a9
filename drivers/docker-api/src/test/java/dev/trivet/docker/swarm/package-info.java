/** Tests of what is built on Docker's records. */
@NullMarked
package dev.trivet.docker.swarm;

import org.jspecify.annotations.NullMarked;
