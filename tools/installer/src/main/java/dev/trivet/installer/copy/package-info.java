/**
 * Copies of a stack, which can neither change it nor be mistaken for it. {@link
 * dev.trivet.installer.copy.StackCopy} starts and removes one, from the services that {@link
 * dev.trivet.installer.copy.Isolation} derives without I/O. {@link
 * dev.trivet.installer.copy.RestoreDrill} uses one to prove a backup. Confined to the command's
 * thread.
 */
@NullMarked
package dev.trivet.installer.copy;

import org.jspecify.annotations.NullMarked;
