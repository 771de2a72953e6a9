/** Tests of what is built on Docker's records. */
@NullMarked
package dev.trivet.swarm.docker.internal;

import org.jspecify.annotations.NullMarked;
