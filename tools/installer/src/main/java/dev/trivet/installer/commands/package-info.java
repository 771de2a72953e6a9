/**
 * The operations of {@code trivet swarm}: {@link dev.trivet.installer.commands.Installation},
 * {@link dev.trivet.installer.commands.Upgrade}, {@link
 * dev.trivet.installer.commands.ServerReplacement}, {@link
 * dev.trivet.installer.commands.CertificateRotation}, {@link dev.trivet.installer.commands.Removal}
 * and {@link dev.trivet.installer.commands.StatusReport}. Start reading at the first.
 *
 * <p>The swarm holds all state, including the CA's key and root's password, which are secrets. Each
 * operation reads what exists ({@code Deployment}) and does what is missing. So it can be
 * interrupted and run again, on any manager, and also works on stacks that were deployed by hand.
 * Checks come before changes. Everything runs on the calling thread.
 *
 * <p>A <i>server</i> is a machine with Docker. A <i>node</i> is a Trivet node, numbered 1 to 3.
 */
@NullMarked
package dev.trivet.installer.commands;

import org.jspecify.annotations.NullMarked;
