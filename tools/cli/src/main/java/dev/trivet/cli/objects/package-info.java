/** Commands for buckets and blobs. */
@NullMarked
package dev.trivet.cli.objects;

import org.jspecify.annotations.NullMarked;
