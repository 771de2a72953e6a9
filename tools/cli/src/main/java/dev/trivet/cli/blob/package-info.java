/** Commands for buckets and blobs. */
@NullMarked
package dev.trivet.cli.blob;

import org.jspecify.annotations.NullMarked;
