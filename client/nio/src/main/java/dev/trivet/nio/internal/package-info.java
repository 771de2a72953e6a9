/**
 * The classes that {@code java.nio.file} requires of a provider. They check arguments and choose
 * exceptions as the JDK does on Linux, and leave the work to {@code vfs}. Start at {@link
 * dev.trivet.nio.internal.VolumeProvider}.
 */
@NullMarked
package dev.trivet.nio.internal;

import org.jspecify.annotations.NullMarked;
