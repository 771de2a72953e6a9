/** Tells a flipped bit from other damage, for the Raft log and the journal. */
@NullMarked
package dev.trivet.store.internal.checksum;

import org.jspecify.annotations.NullMarked;
