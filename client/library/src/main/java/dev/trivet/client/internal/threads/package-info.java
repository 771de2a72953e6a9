/** The kind of thread on which a client does its background work. */
@NullMarked
package dev.trivet.client.internal.threads;

import org.jspecify.annotations.NullMarked;
