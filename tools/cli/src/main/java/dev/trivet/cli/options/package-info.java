/** Options and argument types that several commands share. */
@NullMarked
package dev.trivet.cli.options;

import org.jspecify.annotations.NullMarked;
