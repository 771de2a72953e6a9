package dev.trivet.api.s3.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.common.Digests;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The canonical form of a request, which is what a client signs. S3 does not normalize paths: dot
 * segments and repeated slashes are part of the key.
 */
final class CanonicalRequest {
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  /** Name and value in canonical encoding. */
  private record Parameter(String name, String value) {}

  private final RequestHead head;
  private final List<Parameter> parameters = new ArrayList<>();

  CanonicalRequest(RequestHead head) {
    this.head = head;
    for (String pair : head.rawQuery().split("&", -1)) {
      if (!pair.isEmpty()) {
        int equals = pair.indexOf('=');
        String name = equals < 0 ? pair : pair.substring(0, equals);
        String value = equals < 0 ? "" : pair.substring(equals + 1);
        parameters.add(new Parameter(encode(name, false), encode(value, false)));
      }
    }
    parameters.sort(Comparator.comparing(Parameter::name).thenComparing(Parameter::value));
  }

  /** The decoded value of a query parameter, or null if it is absent. */
  @Nullable String parameter(String name) {
    for (Parameter parameter : parameters) {
      if (parameter.name().equals(name)) {
        return URLDecoder.decode(parameter.value(), UTF_8);
      }
    }
    return null;
  }

  /**
   * The paths that the client may have signed: the canonical encoding and, if it differs, the path
   * as sent, which is what curl signs. Both decode to the same bytes.
   */
  List<String> paths() {
    String canonical = head.rawPath().isEmpty() ? "/" : encode(head.rawPath(), true);
    return canonical.equals(head.rawPath())
        ? List.of(canonical)
        : List.of(canonical, head.rawPath());
  }

  /** The hexadecimal SHA-256 of the canonical request. */
  String hash(String path, List<String> signedHeaders, String payloadHash) {
    return Digests.sha256Hex(bytes(path, signedHeaders, payloadHash));
  }

  /** The canonical request. */
  byte[] bytes(String path, List<String> signedHeaders, String payloadHash) {
    StringBuilder text = new StringBuilder(512);
    text.append(head.method()).append('\n').append(path).append('\n');
    String separator = "";
    for (Parameter parameter : parameters) {
      if (!parameter.name().equals("X-Amz-Signature")) {
        text.append(separator).append(parameter.name()).append('=').append(parameter.value());
        separator = "&";
      }
    }
    text.append('\n');
    for (String name : signedHeaders) {
      text.append(name).append(':');
      separator = "";
      for (String value : valuesOf(name)) {
        appendCollapsed(text.append(separator), value.trim());
        separator = ",";
      }
      text.append('\n');
    }
    text.append('\n').append(String.join(";", signedHeaders)).append('\n').append(payloadHash);
    return text.toString().getBytes(ISO_8859_1);
  }

  /** Proxies drop {@code Content-Length: 0}. With no framing header, the body is still empty. */
  private List<String> valuesOf(String name) {
    boolean isImpliedZero =
        name.equals("content-length") && head.header("transfer-encoding") == null;
    return head.headers().getOrDefault(name, isImpliedZero ? List.of("0") : List.of());
  }

  private static void appendCollapsed(StringBuilder text, String value) {
    boolean isAfterSpace = false;
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      boolean isSpace = c == ' ' || c == '\t';
      if (!isSpace || !isAfterSpace) {
        text.append(isSpace ? ' ' : c);
      }
      isAfterSpace = isSpace;
    }
  }

  /** Resolves escapes and encodes again. In a query, but not in a path, a plus sign is a space. */
  private static String encode(String raw, boolean isPath) {
    StringBuilder encoded = new StringBuilder(raw.length() + 16);
    int i = 0;
    while (i < raw.length()) {
      int c = raw.charAt(i++);
      if (c == '%') {
        if (i + 2 > raw.length()
            || !HexFormat.isHexDigit(raw.charAt(i))
            || !HexFormat.isHexDigit(raw.charAt(i + 1))) {
          throw S3AuthException.badRequest("InvalidURI", "The URI has a malformed percent escape.");
        }
        c = HexFormat.fromHexDigits(raw, i, i + 2);
        i += 2;
      } else if (c == '+' && !isPath) {
        c = ' ';
      }
      if (isUnreserved(c) || (isPath && c == '/')) {
        encoded.append((char) c);
      } else {
        encoded.append('%').append(HEX.toHexDigits((byte) c));
      }
    }
    return encoded.toString();
  }

  private static boolean isUnreserved(int c) {
    return (c < 128 && Character.isLetterOrDigit(c)) || "-_.~".indexOf(c) >= 0;
  }
}
