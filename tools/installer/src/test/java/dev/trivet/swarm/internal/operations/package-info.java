/** Tests of the operations on a running deployment. */
@NullMarked
package dev.trivet.swarm.internal.operations;

import org.jspecify.annotations.NullMarked;
