/**
 * A node's part in the replicated journal (docs/adr/0006).
 *
 * <p>Start at {@link dev.trivet.journal.JournalHolder}, which stores the entries that mounts send.
 * On the leader, {@link dev.trivet.journal.JournalRecovery} reads those of sealed journals back and
 * has {@link dev.trivet.journal.JournalReplay} commit them. The state machine decides everything
 * else.
 */
@NullMarked
package dev.trivet.journal;

import org.jspecify.annotations.NullMarked;
