/**
 * Decides whether the services of a Docker swarm survive the loss of their server. The agents send
 * only facts, which {@link SurvivalService} stores. Start reading at {@link SurvivalCheck}: it
 * alone decides, for the verdict, the console and {@code trivet swarm status}.
 */
@NullMarked
package dev.trivet.api.services;

import org.jspecify.annotations.NullMarked;
