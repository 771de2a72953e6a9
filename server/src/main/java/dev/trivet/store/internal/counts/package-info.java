/** Exact counts of rows, for reports that must not scan a table. It knows no table itself. */
@NullMarked
package dev.trivet.store.internal.counts;

import org.jspecify.annotations.NullMarked;
