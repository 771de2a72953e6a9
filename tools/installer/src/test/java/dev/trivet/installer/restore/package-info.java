/** Tests of what a restore under a service selects. */
@NullMarked
package dev.trivet.installer.restore;

import org.jspecify.annotations.NullMarked;
