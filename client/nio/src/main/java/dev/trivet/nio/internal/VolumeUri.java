package dev.trivet.nio.internal;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.protobuf.ByteString;
import dev.trivet.nio.internal.vfs.NameCodec;
import java.net.URI;
import java.nio.ByteBuffer;

/** The parts of {@code trivet://AUTHORITY/VOLUME/PATH}. The path is absolute. */
record VolumeUri(String authority, String volume, String path) {
  static final String SCHEME = "trivet";

  static VolumeUri parse(URI uri) {
    // The messages leave the URI out, because it may contain a password.
    String form = "the URI must have the form trivet://HOST:PORT,HOST:PORT/VOLUME/PATH";
    String authority = uri.getRawAuthority();
    checkArgument(SCHEME.equalsIgnoreCase(uri.getScheme()) && authority != null, form);
    checkArgument(
        !authority.contains("@") && uri.getRawQuery() == null && uri.getRawFragment() == null,
        "%s; pass the user and other options in the map",
        form);
    String[] parts = unescape(uri.getRawPath()).split("/+", 3);
    checkArgument(parts.length > 1 && !parts[1].isEmpty(), form);
    return new VolumeUri(authority, parts[1], parts.length > 2 ? "/" + parts[2] : "/");
  }

  VolumeUri withPath(String other) {
    return new VolumeUri(authority, volume, other);
  }

  URI toUri() {
    StringBuilder text = new StringBuilder(SCHEME + "://" + authority + "/");
    for (byte each : NameCodec.encode(volume + path).toByteArray()) {
      if (each > 0 && (Character.isLetterOrDigit(each) || "/-._~@".indexOf(each) >= 0)) {
        text.append((char) each);
      } else {
        text.append("%%%02X".formatted(each));
      }
    }
    return URI.create(text.toString());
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
