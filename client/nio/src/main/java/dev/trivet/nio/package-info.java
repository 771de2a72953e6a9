/**
 * Volumes as file systems of {@code java.nio.file}, without a mount, root or native code. Start at
 * {@link dev.trivet.nio.TrivetFileSystems}.
 */
@NullMarked
package dev.trivet.nio;

import org.jspecify.annotations.NullMarked;
