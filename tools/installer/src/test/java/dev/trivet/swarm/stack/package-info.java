/** Tests of how the shipped stack files are read. */
@NullMarked
package dev.trivet.swarm.stack;

import org.jspecify.annotations.NullMarked;
