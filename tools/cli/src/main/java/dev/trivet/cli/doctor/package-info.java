/**
 * The checks of {@code trivet doctor}. A {@code Check} is one finding; {@code MachineChecks}
 * examines this machine, {@code NodeChecks} each node and {@code ClusterChecks} the cluster.
 * Nothing is changed, except for a temporary file that measures the disk.
 */
@NullMarked
package dev.trivet.cli.doctor;

import org.jspecify.annotations.NullMarked;
