/** The annotation for types of the server that are public without being API. */
@NullMarked
package dev.trivet.internal;

import org.jspecify.annotations.NullMarked;
