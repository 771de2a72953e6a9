package dev.trivet.backup.storage;

import java.net.URI;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;

/**
 * A request that is sent with the path that was signed. The SDK's HTTP client sends the URI as it
 * is, unless {@link #encodedPath} has two slashes in a row. It then escapes the second one, and a
 * server that verifies the path as it arrives, such as Garage, rejects the signature.
 */
record VerbatimRequest(SdkHttpRequest signed) implements SdkHttpRequest {
  @Override
  public URI getUri() {
    return signed.getUri();
  }

  @Override
  public String encodedPath() {
    return signed.encodedPath().replaceAll("(?<=/)/", "%2F");
  }

  @Override
  public String protocol() {
    return signed.protocol();
  }

  @Override
  public String host() {
    return signed.host();
  }

  @Override
  public int port() {
    return signed.port();
  }

  @Override
  public Map<String, List<String>> rawQueryParameters() {
    return signed.rawQueryParameters();
  }

  @Override
  public SdkHttpMethod method() {
    return signed.method();
  }

  @Override
  public Map<String, List<String>> headers() {
    return signed.headers();
  }

  @Override
  public Builder toBuilder() {
    return signed.toBuilder();
  }
}
