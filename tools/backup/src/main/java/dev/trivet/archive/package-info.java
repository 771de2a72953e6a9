/**
 * Tar archives as a source and a target of {@link dev.trivet.tree.TreeCopy}.
 *
 * <p>Start reading at {@link dev.trivet.archive.VolumeArchives}. {@code TarWriter} and {@code
 * TarReader} add to Commons Compress what GNU tar needs: writing sparse files, binary attributes,
 * and ACLs.
 */
@NullMarked
package dev.trivet.archive;

import org.jspecify.annotations.NullMarked;
