/**
 * The seeded search of the Raft code. {@code Seed} runs one cluster through {@code Faults} and
 * {@code MemberChanges}, and {@code SafetyChecker} judges what its nodes send and apply.
 */
@NullMarked
package dev.trivet.replicate.search;

import org.jspecify.annotations.NullMarked;
