/** Tests of reading and writing YAML. */
@NullMarked
package dev.trivet.installer.compose;

import org.jspecify.annotations.NullMarked;
