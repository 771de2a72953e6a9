/** What the two public forms and the chaos tests share. Start at {@code Nodes}. */
@NullMarked
package dev.trivet.testcontainers.internal;

import org.jspecify.annotations.NullMarked;
