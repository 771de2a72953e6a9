/** Checks where local files are written, and describes failures in messages for users. */
@NullMarked
package dev.trivet.localio;

import org.jspecify.annotations.NullMarked;
