/** The invariants of journals, which both apply and the holders check. */
@NullMarked
package dev.trivet.state.journals.internal;

import org.jspecify.annotations.NullMarked;
