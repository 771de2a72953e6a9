/** Tests of how the shipped stack files are read. */
@NullMarked
package dev.trivet.installer.stack;

import org.jspecify.annotations.NullMarked;
