package dev.trivet.backup.internal.s3;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.TlsTrustManagersProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * S3 clients that talk only to the given endpoint with the given key: they read no AWS profile, and
 * never ask for instance metadata.
 */
public final class S3Clients {
  private static final int ATTEMPTS = 6;

  private S3Clients() {}

  /**
   * Returns a client, which the caller closes.
   *
   * @param trust null for the system's certificate authorities
   */
  public static S3Client create(
      S3Access endpoint,
      @Nullable TlsTrustManagersProvider trust,
      List<ExecutionInterceptor> interceptors) {
    return S3Client.builder()
        .endpointOverride(endpoint.uri())
        .region(Region.of(endpoint.region()))
        .credentialsProvider(
            StaticCredentialsProvider.create(
                AwsBasicCredentials.create(endpoint.accessKeyId(), endpoint.secretKey())))
        // The environment could select the mode "auto", which asks the instance for its region.
        .defaultsMode(DefaultsMode.LEGACY)
        .dualstackEnabled(false)
        .fipsEnabled(false)
        .forcePathStyle(true)
        .disableS3ExpressSessionAuth(true)
        // Many S3 servers support neither trailing checksums nor signed chunks.
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
        .overrideConfiguration(
            config ->
                config
                    .executionInterceptors(interceptors)
                    .defaultProfileFile(ProfileFile.aggregator().build())
                    .retryStrategy(
                        AwsRetryStrategy.standardRetryStrategy().toBuilder()
                            .maxAttempts(ATTEMPTS)
                            .build()))
        .httpClientBuilder(http(trust))
        .build();
  }

  /** The HTTP client of {@link #create}. */
  public static UrlConnectionHttpClient.Builder http(@Nullable TlsTrustManagersProvider trust) {
    return UrlConnectionHttpClient.builder()
        .tlsTrustManagersProvider(trust)
        .connectionTimeout(Duration.ofSeconds(10))
        .socketTimeout(Duration.ofSeconds(60))
        .proxyConfiguration(proxy -> proxy.useEnvironmentVariablesValues(false));
  }
}
