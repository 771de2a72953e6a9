/**
 * Starts the threads of the file system, and checks the order in which they take locks. {@link
 * dev.trivet.files.internal.threads.LockRank} states that order.
 */
@NullMarked
package dev.trivet.files.internal.threads;

import org.jspecify.annotations.NullMarked;
