/** The network between a mount's journal and its holders. It knows nothing of entries. */
@NullMarked
package dev.trivet.files.holders;

import org.jspecify.annotations.NullMarked;
