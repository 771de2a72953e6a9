/**
 * Tests of the swarm commands' decisions. {@code chaos-tests/swarm} runs the commands themselves.
 */
@NullMarked
package dev.trivet.installer.commands;

import org.jspecify.annotations.NullMarked;
