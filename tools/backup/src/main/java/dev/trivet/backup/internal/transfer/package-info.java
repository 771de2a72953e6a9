/** The calls and buffers that backups, restores and standbys share. */
@NullMarked
package dev.trivet.backup.internal.transfer;

import org.jspecify.annotations.NullMarked;
