package dev.trivet.cli.internal.s3import;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/**
 * Exactly the bytes of a range of an object. It continues with a new request if a response breaks
 * off. Not thread-safe.
 */
final class RangeStream extends InputStream {
  private static final int ATTEMPTS_WITHOUT_PROGRESS = 4;

  private final S3Source source;
  private final GetObjectRequest request;
  private final long objectBytes;
  private final long end;
  private long position;
  private @Nullable ResponseInputStream<GetObjectResponse> body;

  RangeStream(S3Source source, GetObjectRequest request, long objectBytes, long start, long end) {
    this.source = source;
    this.request = request;
    this.objectBytes = objectBytes;
    this.position = start;
    this.end = end;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    if (length == 0 || position == end) {
      return length == 0 ? 0 : -1;
    }
    for (int attempt = 1; ; attempt++) {
      InputStream in = body == null ? open() : body;
      try {
        int count = in.read(bytes, offset, (int) Math.min(length, end - position));
        if (count < 0) {
          throw new EOFException();
        }
        position += count;
        return count;
      } catch (IOException | SdkException e) {
        close();
        if (attempt == ATTEMPTS_WITHOUT_PROGRESS) {
          throw new IOException("the source's response breaks off at byte " + position, e);
        }
      }
    }
  }

  private InputStream open() throws IOException {
    boolean isWhole = position == 0 && end == objectBytes;
    String range = position + "-" + (end - 1);
    body =
        source.call(
            s3 ->
                s3.getObject(
                    isWhole ? request : request.toBuilder().range("bytes=" + range).build()));
    if (!isWhole
        && !String.valueOf(body.response().contentRange()).startsWith("bytes " + range + "/")) {
      throw new IOException("the source did not send the requested range " + range);
    }
    return body;
  }

  @Override
  public void close() throws IOException {
    ResponseInputStream<GetObjectResponse> open = body;
    body = null;
    if (open != null && position < end) {
      open.abort();
    } else if (open != null) {
      open.close();
    }
  }
}
