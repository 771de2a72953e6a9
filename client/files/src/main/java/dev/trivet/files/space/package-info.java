/** A mount's estimates of the room in its quota and on the cluster's disks. */
@NullMarked
package dev.trivet.files.space;

import org.jspecify.annotations.NullMarked;
