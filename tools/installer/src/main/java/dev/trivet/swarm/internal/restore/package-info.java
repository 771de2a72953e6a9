/**
 * Getting back after a mistake or a loss. {@link dev.trivet.swarm.internal.restore.ServiceRestore}
 * puts earlier data under running services. {@link
 * dev.trivet.swarm.internal.restore.SwarmDefinitions} reads the services for a backup, and {@link
 * dev.trivet.swarm.internal.restore.Redeployment} creates them again. The package knows no backup
 * repository: the command line passes in what it needs of one.
 */
@NullMarked
package dev.trivet.swarm.internal.restore;

import org.jspecify.annotations.NullMarked;
