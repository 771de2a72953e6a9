/** The calls and buffers that backups, restores and standbys share. */
@NullMarked
package dev.trivet.backup.transfer;

import org.jspecify.annotations.NullMarked;
