/**
 * What a repository offers to backups and restores: a backup's index in parts ({@code SavedIndex}),
 * and chunks and extents wherever they are stored ({@code ContentReader}).
 */
@NullMarked
package dev.trivet.backup.format;

import org.jspecify.annotations.NullMarked;
