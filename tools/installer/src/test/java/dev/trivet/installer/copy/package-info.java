/** Tests of the decisions about a copy of a stack. */
@NullMarked
package dev.trivet.installer.copy;

import org.jspecify.annotations.NullMarked;
