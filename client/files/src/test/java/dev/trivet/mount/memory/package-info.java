/** Tests of the budgets that mounts share. */
@NullMarked
package dev.trivet.mount.memory;

import org.jspecify.annotations.NullMarked;
