/**
 * The service behind resumable uploads and {@code trivet bucket import}. The command reads the
 * other S3 server; nodes never connect to it or see its access key.
 */
@NullMarked
package dev.trivet.api.transfers;

import org.jspecify.annotations.NullMarked;
