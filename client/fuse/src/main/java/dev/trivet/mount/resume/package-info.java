/**
 * The state that lets another process resume a mount: {@code ResumeFile} stores it, and {@code
 * MountTracker} keeps it current as requests pass. See {@code dev.trivet.mount.ResumableMount}.
 */
@NullMarked
package dev.trivet.mount.resume;

import org.jspecify.annotations.NullMarked;
