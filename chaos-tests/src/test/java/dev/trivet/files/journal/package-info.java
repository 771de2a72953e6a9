/**
 * Runs the journal classes of the mount and of the server together, without threads or sockets.
 *
 * <p>Start at {@code JournalModel}, which lists the steps that can happen next. {@code Scenario}
 * limits them, and {@code Explorer} tries them in every order.
 */
@NullMarked
package dev.trivet.files.queue;

import org.jspecify.annotations.NullMarked;
