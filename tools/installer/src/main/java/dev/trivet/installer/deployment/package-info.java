/**
 * The steps that the operations of {@code trivet swarm} share. Start reading at {@code
 * SwarmSession}, which reaches Docker, and {@code Deployment}, which describes what runs. {@code
 * HostScript} runs a script on a server, and {@code TaskLogs} reads what tasks print. Everything
 * runs on the calling thread.
 */
@NullMarked
package dev.trivet.installer.deployment;

import org.jspecify.annotations.NullMarked;
