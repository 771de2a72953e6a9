/** Reads the files and option values that users write. Not part of the API. */
@NullMarked
package dev.trivet.client.internal.input;

import org.jspecify.annotations.NullMarked;
