/**
 * The keeper: a small process that starts before the volume driver and outlives it. It holds the
 * FUSE descriptors while the driver is replaced, and responds to Docker until the driver has
 * started.
 *
 * <p>Start reading at {@code Keeper}. {@code DescriptorStore} and {@code StandIn} do its two jobs,
 * and {@code KeeperClient} is the driver's side. Drivers and keepers of different releases work
 * together, so the protocol must not change.
 *
 * <p>These classes serve {@code volume-plugin --keeper}, which needs nothing but Java. The image
 * runs {@code deploy/image/keeper} instead, which does the same in a tenth of the memory.
 */
@NullMarked
package dev.trivet.driver.docker.keeper;

import org.jspecify.annotations.NullMarked;
