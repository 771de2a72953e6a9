/** Parts of tables that several commands print. */
@NullMarked
package dev.trivet.cli.internal.output;

import org.jspecify.annotations.NullMarked;
