/**
 * What a repository offers to backups and restores: a backup's index in parts ({@code SavedIndex}),
 * and what is left of damaged content ({@code Salvaged}).
 */
@NullMarked
package dev.trivet.backup.format;

import org.jspecify.annotations.NullMarked;
