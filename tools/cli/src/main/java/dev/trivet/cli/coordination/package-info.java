/** Commands for leases, locks and elections. */
@NullMarked
package dev.trivet.cli.coordination;

import org.jspecify.annotations.NullMarked;
