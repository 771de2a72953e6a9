/**
 * Helpers for all layers of the server, and the annotation for types that are public without being
 * API.
 */
@NullMarked
package dev.trivet.internal;

import org.jspecify.annotations.NullMarked;
