/**
 * The commands that use a volume's files without a mount. They read volumes, snapshots and backups
 * as trees, and write to a {@code Destination}. Start at {@link dev.trivet.cli.files.FilesCommand}.
 */
@NullMarked
package dev.trivet.cli.files;

import org.jspecify.annotations.NullMarked;
