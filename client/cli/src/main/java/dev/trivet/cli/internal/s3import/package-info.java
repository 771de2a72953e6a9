/**
 * Copies buckets from another S3 server. Start at {@link
 * dev.trivet.cli.internal.s3import.BucketImport}.
 *
 * <p>An import keeps no state of its own. Each imported version names the source's version in its
 * manifest, so comparing the two listings shows what is left to copy. Every request to the source
 * passes through {@link dev.trivet.cli.internal.s3import.S3Source}, which sends only GET and HEAD.
 */
@NullMarked
package dev.trivet.cli.internal.s3import;

import org.jspecify.annotations.NullMarked;
