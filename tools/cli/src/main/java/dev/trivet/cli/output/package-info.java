/** Prints results and errors as text, tables, JSON or YAML, and maps errors to exit codes. */
@NullMarked
package dev.trivet.cli.output;

import org.jspecify.annotations.NullMarked;
