/**
 * Getting back after a mistake or a loss. {@link dev.trivet.installer.restore.ServiceRestore} puts
 * earlier data and services under a running stack, from a state that {@link
 * dev.trivet.installer.restore.SavedStates} finds. {@link
 * dev.trivet.installer.restore.StackSnapshot} saves one. {@link
 * dev.trivet.installer.restore.SwarmDefinitions} reads the services for a backup, and {@link
 * dev.trivet.installer.restore.Redeployment} creates them again. The package knows no backup
 * repository: the command line passes in what it needs of one.
 */
@NullMarked
package dev.trivet.installer.restore;

import org.jspecify.annotations.NullMarked;
