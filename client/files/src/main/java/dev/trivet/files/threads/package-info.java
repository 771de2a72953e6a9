/**
 * Starts the threads of the file system, and checks the order in which they take locks. {@link
 * dev.trivet.files.threads.LockRank} states that order.
 */
@NullMarked
package dev.trivet.files.threads;

import org.jspecify.annotations.NullMarked;
