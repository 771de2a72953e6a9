/**
 * Where extents go, and where to look for them, in a cluster with a layout (docs/adr/0008).
 *
 * <p>Start reading at {@code Placement}. {@code MemberCapacities} polls the members' free space,
 * and {@code ClusterCapacity} derives from it the partitions for new uploads and the space that
 * clients see. These are estimates: durability depends only on the layout. This package touches no
 * files.
 */
@NullMarked
package dev.trivet.extents.placement;

import org.jspecify.annotations.NullMarked;
