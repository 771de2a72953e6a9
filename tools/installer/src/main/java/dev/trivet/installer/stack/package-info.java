/**
 * Reads the stack files in {@code deploy} and turns them into the requests that {@code docker stack
 * deploy} would send, so that those files are the only definition of Trivet's services.
 *
 * <p>Start reading at {@link dev.trivet.installer.stack.StackFiles}. Only the part of the Compose
 * format that those files use is implemented. Any other key is an error, and is never ignored.
 */
@NullMarked
package dev.trivet.installer.stack;

import org.jspecify.annotations.NullMarked;
