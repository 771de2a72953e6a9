/** The S3 client of repositories and imports. */
@NullMarked
package dev.trivet.backup.internal.s3;

import org.jspecify.annotations.NullMarked;
