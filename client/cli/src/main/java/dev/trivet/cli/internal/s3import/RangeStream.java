package dev.trivet.cli.internal.s3import;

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
  private static final int ATTEMPTS_WITHOUT_PROGRESS = 4;

  private final S3Source source;
  private final SourceRequest request;
  private final SourceVersion version;
  private final long end;
  private long position;
  private @Nullable SourceResponse response;

  RangeStream(S3Source source, SourceRequest request, SourceVersion version, long start, long end) {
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
    for (int attempt = 1; ; attempt++) {
      SourceResponse open = response == null ? open() : response;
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
        if (attempt == ATTEMPTS_WITHOUT_PROGRESS) {
          throw new IOException("the source's response breaks off at byte " + position, e);
        }
      }
    }
    throw SourceObject.wrongLength(version);
  }

  private SourceResponse open() throws IOException {
    boolean isWhole = position == 0 && end == version.sizeBytes();
    String range = position + "-" + (end - 1);
    SourceResponse opened;
    try {
      opened = source.open(request.withHeader("Range", isWhole ? "" : "bytes=" + range));
    } catch (SourceRejection e) {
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
    SourceResponse open = response;
    response = null;
    if (open != null && position < end) {
      open.abort();
    } else if (open != null) {
      open.close();
    }
  }
}
