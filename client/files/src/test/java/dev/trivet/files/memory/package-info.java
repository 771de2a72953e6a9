/** Tests of the budgets that mounts share. */
@NullMarked
package dev.trivet.files.memory;

import org.jspecify.annotations.NullMarked;
