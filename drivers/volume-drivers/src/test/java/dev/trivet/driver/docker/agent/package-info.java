/** Tests of the agent's requests to Docker. The swarm test uses a real daemon. */
@NullMarked
package dev.trivet.driver.docker.agent;

import org.jspecify.annotations.NullMarked;
