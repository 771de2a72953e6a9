/**
 * Getting back after a mistake or a loss. {@link dev.trivet.installer.restore.ServiceRestore} puts
 * earlier data under running services. {@link dev.trivet.installer.restore.SwarmDefinitions} reads
 * the services for a backup, and {@link dev.trivet.installer.restore.Redeployment} creates them
 * again. The package knows no backup repository: the command line passes in what it needs of one.
 */
@NullMarked
package dev.trivet.installer.restore;

import org.jspecify.annotations.NullMarked;
