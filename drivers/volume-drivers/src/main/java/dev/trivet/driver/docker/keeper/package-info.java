/**
 * The keeper: a small process that starts before the volume driver and outlives it. It holds the
 * FUSE descriptors while the driver is replaced, and responds to Docker until the driver has
 * started.
 *
 * <p>Start reading at {@code Keeper}. {@code DescriptorStore} and {@code StandIn} do its two jobs,
 * and {@code KeeperClient} is the driver's side. Drivers and keepers of different releases work
 * together, so the protocol must not change.
 *
 * <p>The keeper waits nearly always, so it loads few classes, and only those of the JDK and of the
 * jars that {@code KeeperFiles} packs.
 */
@NullMarked
package dev.trivet.driver.docker.keeper;

import org.jspecify.annotations.NullMarked;
