/**
 * Copies a cluster into a repository ({@code BackupTransfer}) and back ({@code RestoreTransfer}).
 * {@code PathRestore} reads a volume's rows itself, to restore single files.
 *
 * <p>Rows pass through a temporary file. In a backup this keeps the node's view of its store short,
 * however slow the repository is; in a restore every row is verified before the first is applied.
 */
@NullMarked
package dev.trivet.backup;

import org.jspecify.annotations.NullMarked;
