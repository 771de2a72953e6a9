/** The check of the extents that a mount names, which journals share with direct commits. */
@NullMarked
package dev.trivet.journal.internal;

import org.jspecify.annotations.NullMarked;
