package dev.trivet.backup.storage;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;

/**
 * The body of one request, which is aborted when the server stops reading it. A socket's timeout
 * covers only reads.
 */
final class WatchedUpload implements ContentStreamProvider {
  private final byte[] body;
  private final Duration limit;
  private volatile long progressNanos = System.nanoTime();
  private volatile boolean hasStalled;

  WatchedUpload(byte[] body, Duration limit) {
    this.body = body;
    this.limit = limit;
  }

  @Override
  public InputStream newStream() {
    return new ByteArrayInputStream(body) {
      @Override
      public synchronized int read(byte[] buffer, int offset, int length) {
        progressNanos = System.nanoTime();
        return super.read(buffer, offset, length);
      }
    };
  }

  /** Sends a request that has this body. */
  HttpExecuteResponse send(ExecutableHttpRequest request) throws IOException {
    Thread watchdog = Thread.ofVirtual().name("upload-watchdog").start(() -> watch(request));
    try {
      return request.call();
    } catch (IOException e) {
      if (hasStalled) {
        throw new IOException("the upload made no progress for " + limit.toSeconds() + " s", e);
      }
      throw e;
    } finally {
      watchdog.interrupt();
    }
  }

  private void watch(ExecutableHttpRequest request) {
    try {
      for (Duration left = limit;
          left.isPositive();
          left = limit.minusNanos(System.nanoTime() - progressNanos)) {
        Thread.sleep(left);
      }
      hasStalled = true;
      request.abort();
    } catch (InterruptedException _) {
      // The response has begun.
    }
  }
}
