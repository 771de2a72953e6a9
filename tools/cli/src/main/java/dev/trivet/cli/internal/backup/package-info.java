/** What the commands for backups and standbys share. */
@NullMarked
package dev.trivet.cli.internal.backup;

import org.jspecify.annotations.NullMarked;
