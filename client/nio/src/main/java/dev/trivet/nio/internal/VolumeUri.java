package dev.trivet.nio.internal;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.protobuf.ByteString;
import dev.trivet.nio.internal.vfs.NameCodec;
import java.net.URI;
import java.nio.ByteBuffer;

/**
 * The parts of {@code trivet://VOLUME@AUTHORITY/PATH}. The path is absolute. The older form {@code
 * trivet://AUTHORITY/VOLUME/PATH} is only read: libraries take a URI's path for that of the file.
 */
record VolumeUri(String authority, String volume, String path) {
  static final String SCHEME = "trivet";

  /**
   * As in a local file's URI. Jetty takes a file for an alias if its request is escaped otherwise.
   */
  private static final String PLAIN_IN_PATH = "/-._~!$&'()*+,;=:@";

  static VolumeUri parse(URI uri) {
    // The messages leave the URI out, because it may contain a password.
    String form = "the URI must have the form trivet://VOLUME@HOST:PORT,HOST:PORT/PATH";
    String authority = uri.getRawAuthority();
    checkArgument(SCHEME.equalsIgnoreCase(uri.getScheme()) && authority != null, form);
    int at = authority.lastIndexOf('@');
    checkArgument(
        authority.lastIndexOf(':', at) < 0
            && uri.getRawQuery() == null
            && uri.getRawFragment() == null,
        "%s; pass the user and other options in the map",
        form);
    String path = unescape(uri.getRawPath());
    if (at >= 0) {
      checkArgument(at > 0 && at < authority.length() - 1, form);
      return new VolumeUri(
          authority.substring(at + 1),
          unescape(authority.substring(0, at)),
          path.isEmpty() ? "/" : path);
    }
    String[] parts = path.split("/+", 3);
    checkArgument(parts.length > 1 && !parts[1].isEmpty(), form);
    return new VolumeUri(authority, parts[1], parts.length > 2 ? "/" + parts[2] : "/");
  }

  VolumeUri withPath(String other) {
    return new VolumeUri(authority, volume, other);
  }

  URI toUri() {
    return URI.create(
        SCHEME + "://" + escape(volume, "-._~") + "@" + authority + escape(path, PLAIN_IN_PATH));
  }

  private static String escape(String text, String plain) {
    StringBuilder escaped = new StringBuilder();
    for (byte each : NameCodec.encode(text).toByteArray()) {
      if (each > 0 && (Character.isLetterOrDigit(each) || plain.indexOf(each) >= 0)) {
        escaped.append((char) each);
      } else {
        escaped.append("%%%02X".formatted(each));
      }
    }
    return escaped.toString();
  }

  /** Unlike {@link URI#getPath}, this keeps bytes that are not UTF-8. */
  private static String unescape(String raw) {
    ByteBuffer in = NameCodec.encode(raw).asReadOnlyByteBuffer();
    ByteString.Output out = ByteString.newOutput();
    while (in.hasRemaining()) {
      byte next = in.get();
      out.write(
          next == '%' ? 16 * Character.digit(in.get(), 16) + Character.digit(in.get(), 16) : next);
    }
    return NameCodec.decode(out.toByteString());
  }
}
