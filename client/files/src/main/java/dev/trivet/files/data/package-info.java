/**
 * How a mount reads and uploads stored data.
 *
 * <p>{@link dev.trivet.files.data.DataPath} is the entry point. {@code LogPositions} knows which
 * log index a node must have applied to serve a read without a barrier (docs/adr/0005), {@code
 * FramedReader} reads by extent from cached slices, and {@code ReadAhead} prefetches for sequential
 * readers. Each method makes one attempt; retries, dirty data and the fence belong to the package
 * above.
 */
@NullMarked
package dev.trivet.files.data;

import org.jspecify.annotations.NullMarked;
