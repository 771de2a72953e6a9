/** Tests of imports into volumes. */
@NullMarked
package dev.trivet.archive;

import org.jspecify.annotations.NullMarked;
