/** Error reporting that nodes and mounts share. Not part of the API. */
@NullMarked
package dev.trivet.errors.internal;

import org.jspecify.annotations.NullMarked;
