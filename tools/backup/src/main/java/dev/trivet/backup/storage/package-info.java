/** Where a repository's files are kept: a directory or an S3 bucket. Start at {@code Storage}. */
@NullMarked
package dev.trivet.backup.storage;

import org.jspecify.annotations.NullMarked;
