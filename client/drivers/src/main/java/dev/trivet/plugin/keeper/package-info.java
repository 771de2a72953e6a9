/**
 * The keeper: a small process that starts before the volume driver and outlives it. It holds the
 * FUSE descriptors while the driver is replaced, and responds to Docker until the driver has
 * started.
 *
 * <p>Start reading at {@code Keeper}. {@code DescriptorStore} and {@code StandIn} do its two jobs,
 * and {@code KeeperClient} is the driver's side. A keeper is rarely replaced, so its protocol must
 * not change. It runs with this module's jar alone, so it may use no library.
 */
@NullMarked
package dev.trivet.plugin.keeper;

import org.jspecify.annotations.NullMarked;
