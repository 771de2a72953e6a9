/** Tests of the failover. */
@NullMarked
package dev.trivet.plugin.internal.failover;

import org.jspecify.annotations.NullMarked;
