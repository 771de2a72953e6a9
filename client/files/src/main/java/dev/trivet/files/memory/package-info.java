/** The limits that all mounts of a process share. */
@NullMarked
package dev.trivet.files.memory;

import org.jspecify.annotations.NullMarked;
