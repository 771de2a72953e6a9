package dev.trivet.api.s3.http;

import dev.trivet.api.s3.errors.S3Error;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The bucket, key and parameters that a request addresses.
 *
 * @param rawPath the path as sent, for the signature
 * @param rawQuery the query as sent, without the question mark
 * @param isVirtualHost whether the bucket is named by the host rather than the path
 * @param bucket empty for the service itself
 * @param key empty for the bucket itself
 * @param query decoded; the first value of each name
 */
public record RequestTarget(
    String rawPath,
    String rawQuery,
    boolean isVirtualHost,
    String bucket,
    String key,
    Map<String, String> query) {
  private static final Pattern ABSOLUTE = Pattern.compile("(?i)https?://[^/?]*");

  /**
   * Parses a request's target.
   *
   * @param domains in lower case; a host {@code BUCKET.DOMAIN} selects virtual-host style
   */
  public static RequestTarget parse(String uri, @Nullable String host, List<String> domains) {
    String target = uri.startsWith("/") ? uri : withoutAuthority(uri);
    int request = target.indexOf('?');
    String rawPath = request < 0 ? target : target.substring(0, request);
    String rawQuery = request < 0 ? "" : target.substring(request + 1);
    Map<String, String> query = new HashMap<>();
    UriText.decodeQuery(rawQuery)
        .forEach(pair -> query.putIfAbsent(pair.getKey(), pair.getValue()));

    String path = UriText.decodePath(rawPath).substring(1);
    String hosted = host == null ? "" : hostedBucket(host, domains);
    if (!hosted.isEmpty()) {
      return new RequestTarget(rawPath, rawQuery, true, hosted, path, query);
    }
    int slash = path.indexOf('/');
    if (slash == 0 && path.length() > 1) {
      throw S3Error.INVALID_BUCKET_NAME.exception("The path has no bucket name");
    }
    return slash < 0
        ? new RequestTarget(rawPath, rawQuery, false, path, "", query)
        : new RequestTarget(
            rawPath, rawQuery, false, path.substring(0, slash), path.substring(slash + 1), query);
  }

  private static String withoutAuthority(String uri) {
    Matcher absolute = ABSOLUTE.matcher(uri);
    if (!absolute.lookingAt()) {
      throw S3Error.INVALID_URI.exception();
    }
    String rest = uri.substring(absolute.end());
    return rest.startsWith("/") ? rest : "/" + rest;
  }

  /** The longest matching domain wins, so that one domain may be a subdomain of another. */
  private static String hostedBucket(String host, List<String> domains) {
    int colon = host.lastIndexOf(':');
    String name = (colon < 0 ? host : host.substring(0, colon)).toLowerCase(Locale.ROOT);
    if (domains.contains(name)) {
      return "";
    }
    int longest = 0;
    for (String domain : domains) {
      if (name.endsWith("." + domain)) {
        longest = Math.max(longest, domain.length());
      }
    }
    return longest == 0 ? "" : name.substring(0, name.length() - longest - 1);
  }
}
