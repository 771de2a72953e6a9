/**
 * The replicated state of volumes' journals: epochs, holders, seals, and how far each is applied.
 * The entries themselves are not here (docs/adr/0006).
 */
@NullMarked
package dev.trivet.state.journals;

import org.jspecify.annotations.NullMarked;
