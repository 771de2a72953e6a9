/**
 * A minimal S3 client for benchmarks and fault tests. Unlike an SDK, it costs little CPU and never
 * retries. Applications should use an AWS SDK.
 */
@NullMarked
package dev.trivet.s3client;

import org.jspecify.annotations.NullMarked;
