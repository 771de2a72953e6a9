/**
 * The repository format of docs/reference/backup-format.md, and the work that needs no cluster:
 * {@code Verifier} and {@code Pruner}. Start at {@code Repository}. {@code Catalog} says where
 * content is stored, and {@code Packs} keeps the files that small extents share. {@code Mirror}
 * keeps a second copy of all that is not data, and {@code FragmentReassembler} saves what is left
 * of damaged content.
 *
 * <p>Files never change. A backup writes its summary last and a prune deletes summaries first, so
 * either can be killed at any moment. {@code RepositoryLock} keeps the two apart.
 */
@NullMarked
package dev.trivet.backup.repository;

import org.jspecify.annotations.NullMarked;
