/**
 * The pipeline that copies trees of files. Start reading at {@link dev.trivet.tree.TreeCopy}, which
 * passes the entries of a {@link dev.trivet.tree.TreeSource} to a {@link
 * dev.trivet.tree.TreeTarget}.
 *
 * <p>Volumes, snapshots, local directories and backups are {@link dev.trivet.tree.TreeFile}s, and
 * share one walk. {@link dev.trivet.tree.Keeps} decides what a copy takes from its source. The
 * targets here are a volume and a directory; tar is in {@code dev.trivet.archive}. No target
 * follows a symbolic link in a tree, and no part needs more heap for more files. One thread drives
 * a copy, and requests to the cluster overlap on virtual threads.
 */
@NullMarked
package dev.trivet.tree;

import org.jspecify.annotations.NullMarked;
