package dev.trivet.s3import;

import dev.trivet.backup.format.Retries;
import dev.trivet.backup.storage.S3Rejection;
import dev.trivet.backup.storage.S3Request;
import dev.trivet.backup.storage.S3Response;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import org.jspecify.annotations.Nullable;

/**
 * Exactly the bytes of a range of an object. It continues with a new request if a response breaks
 * off, but fails if a response is longer or shorter than the listing says. Not thread-safe.
 */
final class RangeStream extends InputStream {

  private final S3Source source;
  private final S3Request request;
  private final SourceVersion version;
  private final long end;
  private long position;
  private @Nullable S3Response response;

  RangeStream(S3Source source, S3Request request, SourceVersion version, long start, long end) {
    this.source = source;
    this.request = request;
    this.version = version;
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
    for (Retries.Backoff backoff = source.backoff(); ; ) {
      S3Response open = response == null ? open() : response;
      try {
        int count = open.body().read(bytes, offset, (int) Math.min(length, end - position));
        if (count < 0 && open.length() >= 0) {
          throw new ProtocolException("the body is shorter than its Content-Length");
        }
        // The last bytes are withheld until the response is known to end with them.
        if (count < 0 || (position + count == end && open.body().read() >= 0)) {
          break;
        }
        position += count;
        return count;
      } catch (IOException | UncheckedIOException e) {
        close();
        String problem = "the source's response breaks off at byte " + position;
        if (!backoff.await(problem)) {
          throw new IOException(problem, e);
        }
      }
    }
    throw SourceObject.wrongLength(version);
  }

  private S3Response open() throws IOException {
    boolean isWhole = position == 0 && end == version.sizeBytes();
    String range = position + "-" + (end - 1);
    S3Response opened;
    try {
      opened = source.open(request.withHeader("Range", isWhole ? "" : "bytes=" + range));
    } catch (S3Rejection e) {
      throw SourceObject.explained(e);
    }
    response = opened;
    SourceObject.requireEtag(opened, version);
    String sent = opened.header("content-range");
    if (!isWhole && !sent.startsWith("bytes " + range + "/")) {
      throw new IOException("the source did not send the requested range " + range);
    }
    if ((!sent.isEmpty() && !sent.endsWith("/" + version.sizeBytes()))
        || (opened.length() >= 0 && opened.length() != end - position)) {
      throw SourceObject.wrongLength(version);
    }
    return opened;
  }

  @Override
  public void close() {
    S3Response open = response;
    response = null;
    if (open != null && position < end) {
      open.abort();
    } else if (open != null) {
      open.close();
    }
  }
}
