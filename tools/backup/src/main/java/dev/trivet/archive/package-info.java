/**
 * Volumes as tar archives, through the client API and without a mount.
 *
 * <p>Start reading at {@link dev.trivet.archive.VolumeExport} and {@link
 * dev.trivet.archive.VolumeImport}. {@code TarWriter} and {@code TarReader} add to Commons Compress
 * what GNU tar needs: writing sparse files, binary attributes, and ACLs. Nothing here touches a
 * local file that an archive names.
 */
@NullMarked
package dev.trivet.archive;

import org.jspecify.annotations.NullMarked;
