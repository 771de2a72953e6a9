/**
 * The write-back of file data.
 *
 * <p>Start at {@code BufferedFile}, which takes a file's writes through its {@code FileBuffer} to
 * the cluster in order. {@code BufferedFiles} tracks a mount's files, their memory and lost writes.
 * Subclasses supply the consistency policy: when to flush, and how a layer is committed.
 */
@NullMarked
package dev.trivet.files.writeback;

import org.jspecify.annotations.NullMarked;
