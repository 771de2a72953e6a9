/**
 * The calls on names and attributes. Each has two forms: with the inodes owned it repeats the rules
 * of the cluster's state machine on the cache, and otherwise it proposes the operation. Start at
 * {@link dev.trivet.files.names.Namespace}.
 */
@NullMarked
package dev.trivet.files.names;

import org.jspecify.annotations.NullMarked;
