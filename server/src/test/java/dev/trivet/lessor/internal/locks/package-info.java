/** Tests of the locks in the leader's memory. */
@NullMarked
package dev.trivet.lessor.internal.locks;

import org.jspecify.annotations.NullMarked;
