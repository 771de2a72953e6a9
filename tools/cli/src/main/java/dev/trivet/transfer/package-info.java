/**
 * The parts that the commands for many or large objects share. None of them needs memory in
 * proportion to the number or size of the objects.
 */
@NullMarked
package dev.trivet.transfer;

import org.jspecify.annotations.NullMarked;
