package dev.trivet.api.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.base.Splitter;
import dev.trivet.api.s3.call.RequestHeaders;
import dev.trivet.api.s3.call.Transfers;
import dev.trivet.api.s3.errors.S3Exception;
import dev.trivet.api.s3.http.RequestTarget;
import dev.trivet.api.s3.objects.BodyReceiver;
import java.lang.reflect.Method;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.SdkField;
import software.amazon.awssdk.core.SdkPojo;
import software.amazon.awssdk.core.async.AsyncRequestBody;
import software.amazon.awssdk.core.async.AsyncResponseTransformer;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.protocol.MarshallLocation;
import software.amazon.awssdk.core.protocol.MarshallingType;
import software.amazon.awssdk.core.traits.RequiredTrait;
import software.amazon.awssdk.core.traits.TraitType;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.async.AsyncExecuteRequest;
import software.amazon.awssdk.http.async.SdkAsyncHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.model.S3Request;
import software.amazon.awssdk.services.s3.model.SelectObjectContentResponseHandler;
import software.amazon.awssdk.utils.builder.Buildable;

/**
 * Compares the server with the model of the AWS SDK. When a new SDK fails this test, implement or
 * accept what it has added, or list it here as rejected.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class S3ModelTest {
  /** The operations that a route of another name serves. */
  private static final Map<String, String> ROUTES =
      Map.of(
          "CopyObject", "PutObject",
          "UploadPartCopy", "UploadPart",
          "ListObjectsV2", "ListObjects",
          "ListDirectoryBuckets", "ListBuckets",
          "GetObjectAnnotation", "ListObjectAnnotations",
          "GetBucketLifecycleConfiguration", "GetBucketLifecycle",
          "PutBucketLifecycleConfiguration", "PutBucketLifecycle",
          "GetBucketNotificationConfiguration", "GetBucketNotification",
          "PutBucketNotificationConfiguration", "PutBucketNotification");

  /** Without their verb. */
  private static final Set<String> REJECTED_OPERATIONS =
      words(
          """
          BucketAbac BucketAccelerateConfiguration BucketAnalyticsConfiguration BucketAnalyticsConfigurations
          BucketDefaultStorageClass BucketEncryption BucketIntelligentTieringConfiguration
          BucketIntelligentTieringConfigurations BucketInventoryConfiguration BucketInventoryConfigurations
          BucketLogging BucketMetadataAnnotationTableConfiguration BucketMetadataConfiguration
          BucketMetadataInventoryTableConfiguration BucketMetadataJournalTableConfiguration
          BucketMetadataTableConfiguration BucketMetricsConfiguration BucketMetricsConfigurations
          BucketOwnershipControls BucketReplication BucketRequestPayment BucketWebsite ObjectAnnotation
          ObjectEncryption ObjectTorrent Part PublicAccessBlock RenameObject RestoreObject
          SelectObjectContent Session
          """);

  /** Of writes, beside those that the server accepts. */
  private static final Set<String> REJECTED_HEADERS =
      words(
          """
          x-amz-checksum-md5 x-amz-checksum-sha512 x-amz-checksum-xxhash128 x-amz-checksum-xxhash3
          x-amz-checksum-xxhash64 x-amz-copy-source-server-side-encryption-customer-algorithm
          x-amz-copy-source-server-side-encryption-customer-key
          x-amz-copy-source-server-side-encryption-customer-key-md5 x-amz-grant-full-control x-amz-grant-read
          x-amz-grant-read-acp x-amz-grant-write x-amz-grant-write-acp x-amz-if-match-initiated-time x-amz-mfa
          x-amz-object-lock-event-hold x-amz-object-lock-event-hold-duration-days
          x-amz-object-lock-event-hold-duration-years x-amz-server-side-encryption
          x-amz-server-side-encryption-aws-kms-key-id x-amz-server-side-encryption-bucket-key-enabled
          x-amz-server-side-encryption-context x-amz-server-side-encryption-customer-algorithm
          x-amz-server-side-encryption-customer-key x-amz-server-side-encryption-customer-key-md5
          x-amz-website-redirect-location x-amz-write-offset-bytes
          """);

  /** The server has no list of the standard headers, nor of the headers and parameters of reads. */
  private static final Set<String> IMPLEMENTED_OR_HARMLESS =
      words(
          """
          cache-control content-disposition content-encoding content-language content-length content-md5
          content-type expires if-match if-modified-since if-none-match if-unmodified-since range
          x-amz-checksum-mode x-amz-expected-bucket-owner x-amz-max-parts x-amz-object-attributes
          x-amz-optional-object-attributes x-amz-part-number-marker x-amz-request-payer
          annotation-prefix annotationname bucket-region continuation-token delimiter encoding-type fetch-owner
          key-marker marker max-annotation-results max-buckets max-directory-buckets max-keys max-parts
          max-uploads part-number-marker partnumber prefix response-cache-control response-content-disposition
          response-content-encoding response-content-language response-content-type response-expires
          start-after upload-id-marker uploadid version-id-marker versionid
          """);

  private record Call(String method, RequestTarget target, List<SdkField<?>> fields) {}

  private final Map<String, Call> calls = new TreeMap<>();
  private final Routes routes;

  S3ModelTest(@TempDir Path directory) throws ReflectiveOperationException {
    routes = new Routes(new BodyReceiver(directory, new Transfers()));
    Recorder recorder = new Recorder();
    try (S3AsyncClient client =
        S3AsyncClient.builder()
            .endpointOverride(URI.create("http://127.0.0.1:1"))
            .region(Region.US_EAST_1)
            .forcePathStyle(true)
            .defaultsMode(DefaultsMode.LEGACY)
            .credentialsProvider(AnonymousCredentialsProvider.create())
            .httpClient(recorder)
            .overrideConfiguration(config ->
                config
                    .addExecutionInterceptor(recorder)
                    .defaultProfileFile(ProfileFile.aggregator().build()))
            .build()) {
      for (Method method : S3AsyncClient.class.getMethods()) {
        List<Class<?>> types = List.of(method.getParameterTypes());
        if (!types.isEmpty()
            && S3Request.class.isAssignableFrom(types.getFirst())
            && !types.contains(Path.class)
            && method.getReturnType() == CompletableFuture.class) {
          record(client, method, recorder);
        }
      }
    }
    // Only a function of Amazon's Lambda sends it, and to another host.
    calls.remove("WriteGetObjectResponse");
  }

  @Test
  void eachOperationHasItsOwnRouteOrIsRejected() {
    assertThat(calls).hasSizeGreaterThan(100);
    assertThat(calls)
        .allSatisfy((name, call) -> {
          String expected = ROUTES.getOrDefault(name, isRejected(name) ? "NotImplemented" : name);
          assertThat(List.of(route(call, true), route(call, false)))
              .as(name)
              .containsOnly(expected);
        });
  }

  @Test
  void eachHeaderAndParameterOfAServedOperationIsDecided() {
    Set<String> undecided = new TreeSet<>();
    calls.forEach((name, call) -> {
      for (SdkField<?> field : isRejected(name) ? List.<SdkField<?>>of() : call.fields()) {
        if (Set.of(MarshallLocation.HEADER, MarshallLocation.QUERY_PARAM).contains(field.location())
            && !isDecided(
                field.locationName().toLowerCase(Locale.ROOT), !Routes.isRead(call.method()))) {
          undecided.add(field.locationName() + " of " + name);
        }
      }
    });

    assertThat(undecided).isEmpty();
  }

  private static boolean isRejected(String operation) {
    return !ROUTES.containsKey(operation)
        && REJECTED_OPERATIONS.contains(
            operation.replaceFirst("^(Get|Put|Delete|List|Create|Update)", ""));
  }

  private static boolean isDecided(String name, boolean isWrite) {
    RequestHeaders headers =
        new RequestHeaders(Map.of(name, name.equals("x-amz-acl") ? "private" : ""));
    if (catchThrowable(() -> headers.requireSupported(isWrite)) != null) {
      return REJECTED_HEADERS.contains(name);
    }
    return (isWrite && name.startsWith("x-amz-")) || IMPLEMENTED_OR_HARMLESS.contains(name);
  }

  private String route(Call call, boolean isS3Client) {
    try {
      return routes.find(call.method(), call.target(), isS3Client).name();
    } catch (S3Exception e) {
      return e.error().code();
    }
  }

  /** Lets the SDK build a request that has every query parameter. */
  private void record(S3AsyncClient client, Method method, Recorder recorder)
      throws ReflectiveOperationException {
    Class<?> type = method.getParameterTypes()[0];
    S3Request.Builder builder = (S3Request.Builder) type.getMethod("builder").invoke(null);
    List<SdkField<?>> fields = builder.build().sdkFields();
    fill(builder, fields);
    Object[] arguments =
        Stream.of(method.getParameterTypes())
            .map(each -> each == type ? builder.build() : body(each))
            .toArray();

    Throwable end = catchThrowable(((CompletableFuture<?>) method.invoke(client, arguments))::join);

    String name = type.getSimpleName().replaceFirst("Request$", "");
    assertThat(recorder.requests).as("%s ended with %s", name, end).hasSize(1);
    SdkHttpRequest request = recorder.requests.removeFirst();
    Map<String, String> query = new HashMap<>();
    request.forEachRawQueryParameter((key, values) ->
        query.put(key, values.isEmpty() || values.getFirst() == null ? "" : values.getFirst()));
    List<String> members = fields.stream().map(SdkField::memberName).toList();
    String bucket = members.contains("Bucket") || members.contains("DestinationBucket") ? "b" : "";
    String key = members.contains("Key") || members.contains("DestinationKey") ? "k" : "";
    calls.put(
        name,
        new Call(
            request.method().name(), new RequestTarget("", "", false, bucket, key, query), fields));
  }

  private static void fill(Object builder, List<SdkField<?>> fields) {
    for (SdkField<?> field : fields) {
      boolean isNeeded =
          field.containsTrait(RequiredTrait.class, TraitType.REQUIRED_TRAIT)
              || field.location() == MarshallLocation.QUERY_PARAM
              || field.memberName().matches("(Source|Destination)?(Bucket|Key)|RequestRoute");
      // The SDK makes that one from the source's bucket and key.
      if (isNeeded && !field.memberName().equals("CopySource")) {
        field.set(builder, sample(field));
      }
    }
  }

  private static Object sample(SdkField<?> field) {
    if (field.marshallingType().equals(MarshallingType.SDK_POJO)) {
      SdkPojo builder = field.constructor().get();
      fill(builder, builder.sdkFields());
      return ((Buildable) builder).build();
    }
    Map<MarshallingType<?>, Object> samples =
        Map.of(
            MarshallingType.INTEGER,
            1,
            MarshallingType.BOOLEAN,
            true,
            MarshallingType.INSTANT,
            Instant.EPOCH,
            MarshallingType.LIST,
            List.of());
    return samples.getOrDefault(field.marshallingType(), "name");
  }

  private static Object body(Class<?> type) {
    if (type == AsyncRequestBody.class) {
      return AsyncRequestBody.empty();
    }
    return type == AsyncResponseTransformer.class
        ? AsyncResponseTransformer.toBytes()
        : SelectObjectContentResponseHandler.builder().subscriber(_ -> {}).build();
  }

  private static Set<String> words(String text) {
    return Set.copyOf(Splitter.onPattern("\\s+").omitEmptyStrings().splitToList(text));
  }

  /** Ends each call before it is sent. */
  private static final class Recorder implements ExecutionInterceptor, SdkAsyncHttpClient {
    final List<SdkHttpRequest> requests = new ArrayList<>();

    @Override
    public void afterMarshalling(Context.AfterMarshalling context, ExecutionAttributes attributes) {
      requests.add(context.httpRequest());
      throw new IllegalStateException("recorded");
    }

    @Override
    public CompletableFuture<Void> execute(AsyncExecuteRequest request) {
      throw new AssertionError("a request was sent");
    }

    @Override
    public void close() {}
  }
}
