/** Ties the waits of a call to the program that has made it. */
@NullMarked
package dev.trivet.files.callers;

import org.jspecify.annotations.NullMarked;
