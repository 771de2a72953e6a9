/** Settings for the tests of every module. */
@NullMarked
package dev.trivet.testing;

import org.jspecify.annotations.NullMarked;
