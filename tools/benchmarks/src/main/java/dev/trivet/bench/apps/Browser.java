package dev.trivet.bench.apps;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A visitor's browser behind a load balancer: it keeps cookies, and each request goes to the next
 * replica. One thread uses it at a time.
 */
final class Browser {
  static final String HOST = "site.invalid";
  private static final String BOUNDARY = "trivet-bench-7c1f0e5a9d3b";

  private final Replicas replicas;
  private final Map<String, String> cookies = new LinkedHashMap<>();
  private long turn;

  Browser(Replicas replicas, long firstTurn) {
    this.replicas = replicas;
    this.turn = firstTurn;
  }

  /** Another browser with the same cookies. */
  Browser copy(long firstTurn) {
    Browser copy = new Browser(replicas, firstTurn);
    copy.cookies.putAll(cookies);
    return copy;
  }

  void forgetCookies() {
    cookies.clear();
  }

  /** The site's directory on the replica that gets the next request, and serves static files. */
  Path nextRoot() {
    return replicas.root(turn);
  }

  Response get(String target) throws IOException {
    return request("GET", target, "", new byte[0]);
  }

  Response post(String target, Map<String, String> form) throws IOException {
    String body =
        form.entrySet().stream()
            .map(field -> encode(field.getKey()) + "=" + encode(field.getValue()))
            .collect(joining("&"));
    return request("POST", target, "application/x-www-form-urlencoded", body.getBytes(UTF_8));
  }

  /** Sends a form whose one field is a file. */
  Response upload(String target, String field, String fileName, byte[] content) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    body.writeBytes(
        "--%s\r\nContent-Disposition: form-data; name=\"%s\"; filename=\"%s\"\r\n\r\n"
            .formatted(BOUNDARY, field, fileName)
            .getBytes(UTF_8));
    body.writeBytes(content);
    body.writeBytes(("\r\n--" + BOUNDARY + "--\r\n").getBytes(UTF_8));
    return request("POST", target, "multipart/form-data; boundary=" + BOUNDARY, body.toByteArray());
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8);
  }

  private Response request(String method, String target, String type, byte[] body)
      throws IOException {
    String[] pathAndQuery = target.split("\\?", 2);
    String script = pathAndQuery[0].equals("/") ? "/index.php" : pathAndQuery[0];
    Map<String, String> parameters = new HashMap<>();
    parameters.put("REQUEST_METHOD", method);
    parameters.put("REQUEST_URI", target);
    parameters.put("QUERY_STRING", pathAndQuery.length > 1 ? pathAndQuery[1] : "");
    parameters.put("DOCUMENT_ROOT", replicas.documentRoot().toString());
    parameters.put("SCRIPT_NAME", script);
    parameters.put("SCRIPT_FILENAME", replicas.documentRoot() + script);
    parameters.put("CONTENT_TYPE", type);
    parameters.put("CONTENT_LENGTH", Integer.toString(body.length));
    parameters.put("SERVER_PROTOCOL", "HTTP/1.1");
    parameters.put("SERVER_SOFTWARE", "trivet-bench");
    parameters.put("SERVER_NAME", HOST);
    parameters.put("SERVER_PORT", "80");
    parameters.put("REMOTE_ADDR", "127.0.0.1");
    parameters.put("HTTP_HOST", HOST);
    parameters.put("HTTP_USER_AGENT", "trivet-bench");
    parameters.put(
        "HTTP_COOKIE",
        cookies.entrySet().stream()
            .map(cookie -> cookie.getKey() + "=" + cookie.getValue())
            .collect(joining("; ")));
    Response response = FastCgi.call(replicas.socket(turn++), parameters, body);
    cookies.putAll(response.cookies());
    return response;
  }
}
