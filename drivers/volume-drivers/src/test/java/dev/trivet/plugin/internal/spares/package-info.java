/** Tests of spares. */
@NullMarked
package dev.trivet.plugin.internal.spares;

import org.jspecify.annotations.NullMarked;
