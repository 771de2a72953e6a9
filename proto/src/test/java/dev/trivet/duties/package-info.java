/** Tests of the duties page. */
@NullMarked
package dev.trivet.duties;

import org.jspecify.annotations.NullMarked;
