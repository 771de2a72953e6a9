/** Tests of imports into volumes. */
@NullMarked
package dev.trivet.tree;

import org.jspecify.annotations.NullMarked;
