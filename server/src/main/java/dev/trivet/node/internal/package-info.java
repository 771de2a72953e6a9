/** The types of settings that the launcher passes to a node. */
@NullMarked
package dev.trivet.node.internal;

import org.jspecify.annotations.NullMarked;
