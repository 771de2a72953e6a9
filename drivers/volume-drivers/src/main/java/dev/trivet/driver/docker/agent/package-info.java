/**
 * Keeps the Docker volume driver running on one server of a swarm. A swarm service cannot open
 * /dev/fuse, so a global service runs this agent, which starts the driver as a plain container.
 *
 * <p>Start reading at {@code VolumeAgent}. {@code DriverSupervisor} runs and replaces the driver,
 * which {@code DriverContainer} describes and {@code Access} gives its credentials, and {@code
 * KeeperPlugin} installs the keeper. The agent is single-threaded, stores nothing, and never
 * contacts Trivet's nodes. Access to the socket amounts to root on the server, so it opens no port.
 *
 * <p>The agent's JVM ends once both run, so the work that never ends is done in the driver's: see
 * {@code ServerWatch}. There {@code VolumeUsers} restarts containers on dead mounts, and the two
 * reporters tell the cluster about containers and services.
 */
@NullMarked
package dev.trivet.driver.docker.agent;

import org.jspecify.annotations.NullMarked;
