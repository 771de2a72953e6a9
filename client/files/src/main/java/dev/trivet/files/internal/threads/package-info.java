/** Starts the threads of the file system. */
@NullMarked
package dev.trivet.files.internal.threads;

import org.jspecify.annotations.NullMarked;
