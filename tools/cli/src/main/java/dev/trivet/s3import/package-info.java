/**
 * Copies buckets from another S3 server. Start at {@link dev.trivet.s3import.BucketImport}.
 *
 * <p>An import keeps no state of its own. Each imported version names the source's version in its
 * manifest, so comparing the two sides' listings shows what is left to copy. {@link
 * dev.trivet.s3import.Inventory} lists the source in several ways, and {@link
 * dev.trivet.s3import.ListingCheck} decides whether that proves the copy complete. Every request to
 * the source passes through {@link dev.trivet.s3import.S3Source}, which sends only GET and HEAD.
 */
@NullMarked
package dev.trivet.s3import;

import org.jspecify.annotations.NullMarked;
