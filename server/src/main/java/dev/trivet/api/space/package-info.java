/**
 * The cluster's disk space for volumes and blobs, and the requests that are rejected without it.
 */
@NullMarked
package dev.trivet.api.space;

import org.jspecify.annotations.NullMarked;
