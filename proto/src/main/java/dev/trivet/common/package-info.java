/**
 * The annotation for types and members that are public without being API, and small helpers that
 * need only the JDK.
 */
@NullMarked
package dev.trivet.common;

import org.jspecify.annotations.NullMarked;
