/** The order of commands and option names, shared by {@code --help} and the manual. */
@NullMarked
package dev.trivet.cli.internal.help;

import org.jspecify.annotations.NullMarked;
