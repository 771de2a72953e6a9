package dev.trivet.api.s3;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.StorageAccessGrpc;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthRoleAddRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.log.RoleStoragePermission;
import dev.trivet.proto.log.SetBucketOwner;
import dev.trivet.proto.log.StoragePermission;
import io.grpc.Channel;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The console's bucket settings, compared with what S3 does for the same user. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ConsoleBucketSettingsTest {
  private static final List<String> USERS = List.of("owner", "writer", "unprivileged");
  private static final String RULE = "{'id':'r','isEnabled':true,'prefix':'a','expirationDays':3}";

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<String, String> cookies = new HashMap<>();
  private final Map<String, S3Client> clients = new HashMap<>();
  private final S3Node node;
  private final Channel root;
  private final S3Client rootS3;
  private int buckets;

  ConsoleBucketSettingsTest(@TempDir Path directory) throws Exception {
    node = new S3Node(directory);
    root = node.enableAuthentication(USERS.toArray(String[]::new));
    rootS3 = node.clientOf(root, "root");
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(root);
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("writers").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("writer").setRole("writers").build());
    StoragePermission.Builder everyBucket =
        StoragePermission.newBuilder()
            .setKind(StoragePermission.Kind.BUCKET)
            .setIsPrefix(true)
            .setIsWritable(true);
    var _ =
        StorageAccessGrpc.newBlockingStub(root)
            .grant(
                RoleStoragePermission.newBuilder()
                    .setRole("writers")
                    .setPermission(everyBucket)
                    .build());
    for (String user : USERS) {
      clients.put(user, node.clientOf(root, user));
      String cookie =
          post("login", "", "{'name':'%s','password':'secret-%s'}".formatted(user, user))
              .headers()
              .firstValue("set-cookie")
              .orElseThrow();
      cookies.put(user, cookie.substring(0, cookie.indexOf(';')));
    }
  }

  @AfterAll
  void stop() {
    http.close();
    node.close();
  }

  private record Action(String method, String fields, Consumer<S3Client> inS3) {}

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'Principal':'nobody'",
        "'Principal':'*'",
        "'Principal':'writer'",
        "'Principal':'*','Condition':{'Bool':{'aws:SecureTransport':'false'}}",
        "'Principal':'*','Condition':{'IpAddress':{'aws:SourceIp':'127.0.0.0/8'}}",
        "'Principal':'*','Condition':{'NotIpAddress':{'aws:SourceIp':'127.0.0.0/8'}}"
      })
  void everyUserMayDoExactlyWhatS3AllowsUnderADeny(String denied) throws Exception {
    String bucket = newBucket();
    String policy =
        "{'Statement':{'Effect':'Deny','Action':'s3:*','Resource':'arn:aws:s3:::%s',%s}}"
            .formatted(bucket, denied)
            .replace('\'', '"');
    LifecycleRule rule =
        LifecycleRule.builder()
            .status("Enabled")
            .filter(filter -> filter.prefix("a"))
            .expiration(expiration -> expiration.days(3))
            .build();
    List<Action> actions =
        List.of(
            new Action("GetPolicy", "", s3 -> s3.getBucketPolicy(get -> get.bucket(bucket))),
            new Action(
                "SetPolicy",
                ",'json':'" + policy.replace("\"", "\\\"") + "'",
                s3 -> s3.putBucketPolicy(put -> put.bucket(bucket).policy(policy))),
            new Action(
                "GetLifecycle",
                "",
                s3 -> s3.getBucketLifecycleConfiguration(get -> get.bucket(bucket))),
            new Action(
                "SetLifecycle",
                ",'rules':[" + RULE + "]",
                s3 ->
                    s3.putBucketLifecycleConfiguration(
                        put -> put.bucket(bucket).lifecycleConfiguration(all -> all.rules(rule)))),
            new Action(
                "SetVersioning",
                ",'versioning':'ENABLED'",
                s3 ->
                    s3.putBucketVersioning(put ->
                        put.bucket(bucket)
                            .versioningConfiguration(
                                wanted -> wanted.status(BucketVersioningStatus.ENABLED)))));
    rootS3.putBucketPolicy(put -> put.bucket(bucket).policy(policy));

    for (String user : USERS) {
      for (Action action : actions) {
        assertThat(call(user, action.method(), bucket, action.fields()).statusCode())
            .as("%s by %s", action.method(), user)
            .isEqualTo(isAllowedInS3(user, action) ? 200 : 403);
      }
    }
  }

  @Test
  void theQuotaNeedsRootAndNothingWorksWithoutALogin() throws Exception {
    String bucket = newBucket();

    assertThat(call("owner", "SetQuota", bucket, ",'quotaBytes':1").statusCode()).isEqualTo(403);
    assertThat(call("writer", "SetPolicy", bucket, "").statusCode()).isEqualTo(403);
    assertThat(call("unprivileged", "GetBucket", bucket, "").statusCode()).isEqualTo(403);
    for (String method :
        List.of(
            "GetBucket",
            "GetPolicy",
            "SetPolicy",
            "GetLifecycle",
            "SetLifecycle",
            "SetVersioning",
            "SetQuota")) {
      assertThat(call("", method, bucket, "").body()).as(method).contains("USER_EMPTY");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'id':'no action'}",
        RULE + "," + RULE,
        "{'expirationDays':1,'expirationDateMillis':86400000}",
        "{'expirationDays':1,'expireDeleteMarkers':true}",
        "{'expirationDateMillis':5}",
        "{'abortUploadDays':1,'tags':{'a':'b'}}",
        "{'abortUploadDays':1,'newerNoncurrentVersions':2}",
        "{'abortUploadDays':1,'expirationDays':4294967295}",
        "{'noncurrentDays':1,'newerNoncurrentVersions':101}"
      })
  void rulesThatS3RejectsOrCannotExpressLeaveTheStoredOnes(String rules) throws Exception {
    String bucket = newBucket();
    call("owner", "SetLifecycle", bucket, ",'rules':[" + RULE + "]");

    assertThat(call("owner", "SetLifecycle", bucket, ",'rules':[" + rules + "]").body())
        .contains("INVALID_ARGUMENT");

    assertThat(rootS3.getBucketLifecycleConfiguration(get -> get.bucket(bucket)).rules())
        .singleElement()
        .returns("a", stored -> stored.filter().prefix())
        .returns(3, stored -> stored.expiration().days());
  }

  @ParameterizedTest
  @ValueSource(strings = {" ", "{", "{\\'Statement\\':{\\'Effect\\':\\'Allow\\'}}"})
  void aMalformedPolicyIsNotStored(String json) throws Exception {
    String bucket = newBucket();

    assertThat(call("owner", "SetPolicy", bucket, ",'json':'" + json + "'").body())
        .contains("INVALID_ARGUMENT");
    assertThat(call("owner", "GetPolicy", bucket, "").body()).contains("\"json\":\"\"");
  }

  private String newBucket() {
    String bucket = "console-" + buckets++;
    rootS3.createBucket(create -> create.bucket(bucket));
    var _ =
        BlobsGrpc.newBlockingStub(root)
            .setBucketOwner(
                SetBucketOwner.newBuilder().setBucket(bucket).setOwner("owner").build());
    return bucket;
  }

  private boolean isAllowedInS3(String user, Action action) {
    try {
      action.inS3().accept(Objects.requireNonNull(clients.get(user)));
      return true;
    } catch (S3Exception e) {
      assertThat(e.statusCode()).isIn(403, 404);
      return e.statusCode() == 404;
    }
  }

  private HttpResponse<String> call(String user, String method, String bucket, String fields)
      throws Exception {
    return post(
        "api/BucketSettings/" + method,
        cookies.getOrDefault(user, ""),
        "{'bucket':'" + bucket + "'" + fields + "}");
  }

  /** Single quotes in the body stand for double quotes. */
  private HttpResponse<String> post(String path, String cookie, String body) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://" + node.grpc().authority() + "/ui/" + path))
            .header("X-Trivet-Console", "1")
            .header("Cookie", cookie)
            .POST(BodyPublishers.ofString(body.replace('\'', '"')))
            .build(),
        BodyHandlers.ofString());
  }
}
