/**
 * The commands that use a volume's files without a mount, through the {@code java.nio} provider.
 * Start at {@link dev.trivet.cli.files.FilesCommand}.
 */
@NullMarked
package dev.trivet.cli.files;

import org.jspecify.annotations.NullMarked;
