/** Tests of the agent's requests to Docker. The swarm test uses a real daemon. */
@NullMarked
package dev.trivet.plugin.agent;

import org.jspecify.annotations.NullMarked;
