/** Tests of Docker's records, and the responses that other modules' tests build on. */
@NullMarked
package dev.trivet.swarm.docker.internal.api;

import org.jspecify.annotations.NullMarked;
