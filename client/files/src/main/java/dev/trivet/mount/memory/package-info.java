/** The limits that all mounts of a process share. */
@NullMarked
package dev.trivet.mount.memory;

import org.jspecify.annotations.NullMarked;
