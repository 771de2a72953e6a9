package dev.trivet.bench.apps;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The response of a script.
 *
 * @param cookies those that it sets
 * @param errors what PHP logged meanwhile
 */
record Response(int status, Map<String, String> cookies, String body, String errors) {
  private static final Pattern STATUS = Pattern.compile("(?im)^Status: *(\\d{3})");
  private static final Pattern COOKIE = Pattern.compile("(?im)^Set-Cookie: *([^=]+)=([^;\r\n]*)");
  private static final int EXCERPT_CHARS = 300;

  /** Parses the output of a CGI script (RFC 3875). */
  static Response parse(String output, String errors) throws IOException {
    int end = output.indexOf("\r\n\r\n");
    if (end < 0) {
      throw new IOException("the response has no headers: " + excerpt(errors + output));
    }
    String headers = output.substring(0, end);
    Map<String, String> cookies = new LinkedHashMap<>();
    COOKIE.matcher(headers).results().forEach(each -> cookies.put(each.group(1), each.group(2)));
    Matcher status = STATUS.matcher(headers);
    return new Response(
        status.find() ? Integer.parseInt(status.group(1)) : 200,
        cookies,
        output.substring(end + 4),
        errors);
  }

  /** Fails unless this is a complete page with this text. */
  Response requirePage(String text) throws IOException {
    return require(text).require("</html>");
  }

  /** Fails unless the request succeeded and the response has this text. */
  Response require(String text) throws IOException {
    if (status != 200 || !body.contains(text)) {
      throw wrong("status 200 and '" + text + "'");
    }
    return this;
  }

  /** Fails unless this is a redirect, which is how both programs accept a form. */
  void requireRedirect() throws IOException {
    if (status != 302 && status != 303) {
      throw wrong("a redirect");
    }
  }

  private IOException wrong(String expected) {
    return new IOException(
        "expected %s, but got status %d and %d characters: %s"
            .formatted(expected, status, body.length(), excerpt(errors.isEmpty() ? body : errors)));
  }

  private static String excerpt(String text) {
    return text.substring(0, Math.min(text.length(), EXCERPT_CHARS)).strip();
  }
}
