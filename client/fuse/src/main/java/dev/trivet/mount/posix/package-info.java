/**
 * What the handlers of FUSE requests share: the types and attributes of files in the kernel's
 * terms, and the fetching of dirty mapped pages.
 */
@NullMarked
package dev.trivet.mount.posix;

import org.jspecify.annotations.NullMarked;
