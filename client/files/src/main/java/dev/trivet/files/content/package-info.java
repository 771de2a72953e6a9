/**
 * The bytes of files, and the space and memory that they take.
 *
 * <p>Start at {@link dev.trivet.files.content.OpenFile}. Writes are buffered whether or not the
 * mount owns the file; ownership decides how they are written back. All state is guarded by the
 * cache's lock.
 */
@NullMarked
package dev.trivet.files.content;

import org.jspecify.annotations.NullMarked;
