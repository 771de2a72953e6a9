/**
 * The replicated layout: which three members hold each partition of the extents (docs/adr/0008).
 * {@link dev.trivet.state.layout.Layout} reads it, and {@link
 * dev.trivet.state.layout.LayoutCommands} keeps every change safe. The leader decides which changes
 * to make, outside apply.
 */
@NullMarked
package dev.trivet.state.layout;

import org.jspecify.annotations.NullMarked;
