/**
 * Copies a cluster into a repository ({@code BackupTransfer}) and back ({@code RestoreTransfer}).
 * {@code PathRestore} reads a volume's rows itself, to restore single files.
 *
 * <p>Lists of chunks and extents are in temporary files, never on the heap. A limited {@code Spool}
 * holds rows. In a backup it keeps the node's view of its store short unless many rows are new; in
 * a restore it saves reading them twice, since every row is verified before the first is applied.
 */
@NullMarked
package dev.trivet.backup;

import org.jspecify.annotations.NullMarked;
