/**
 * {@code StandbyService} receives the backups that a standby follows, and {@code BackupPacing}
 * paces the reading of a backup.
 */
@NullMarked
package dev.trivet.api.internal.backup;

import org.jspecify.annotations.NullMarked;
