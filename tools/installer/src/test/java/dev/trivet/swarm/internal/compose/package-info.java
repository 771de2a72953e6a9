/** Tests of reading and writing YAML. */
@NullMarked
package dev.trivet.swarm.internal.compose;

import org.jspecify.annotations.NullMarked;
