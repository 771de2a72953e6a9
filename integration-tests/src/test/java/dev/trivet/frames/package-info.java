/** Tests of framed connections. */
@NullMarked
package dev.trivet.frames;

import org.jspecify.annotations.NullMarked;
