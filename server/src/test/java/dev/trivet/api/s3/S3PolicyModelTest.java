package dev.trivet.api.s3;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.api.StorageAccessGrpc;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthRoleAddRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.log.RoleStoragePermission;
import dev.trivet.proto.log.StoragePermission;
import io.grpc.Channel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.Tag;

/**
 * Random policies and requests on a real node. A request succeeds exactly if a model allows every
 * action that its effect needs, it stores the tags that were authorized, and neither a role nor a
 * further Allow takes a right away.
 */
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class S3PolicyModelTest {
  private static final int SEEDS = Math.max(12, Integer.getInteger("trivet.programs", 10_000) / 50);
  private static final int REQUESTS = 8;
  private static final List<String> TAGS = List.of("", "red", "blue");
  private static final List<String> ACTIONS =
      List.of(
          "*",
          "GetObject",
          "GetObjectTagging",
          "GetObjectAttributes",
          "PutObject",
          "PutObjectTagging",
          "PutBucketVersioning",
          "PutBucketCors");

  private S3Node node;
  private S3Client owner;
  private S3Client guest;

  /** Has a role that may read and write every bucket. */
  private S3Client member;

  /**
   * One action that a request needs. An empty string is an absent value.
   *
   * @param tag the value of the tag "color" that is stored
   * @param source the key that is copied
   */
  private record Need(String action, String key, String tag, String source) {
    Need(String action, String key) {
      this(action, key, "", "");
    }
  }

  /** A statement about keys with a prefix, with at most one condition. */
  private record Rule(
      boolean isDeny, String action, String prefix, String conditionKey, boolean isNegated) {
    static Rule random(Random random, boolean isDeny) {
      return new Rule(
          isDeny,
          pick(random, ACTIONS),
          pick(random, List.of("", "", "from/", "to/")),
          pick(random, List.of("", "RequestObjectTag/color", "x-amz-copy-source")),
          random.nextBoolean());
    }

    boolean matches(Need need) {
      boolean isRed =
          (conditionKey.startsWith("Request") ? need.tag() : need.source()).endsWith("red");
      return (action.equals("*") || action.equals(need.action()))
          && need.key().startsWith(prefix)
          && (conditionKey.isEmpty() || isRed != isNegated);
    }

    String toJson() {
      String condition =
          conditionKey.isEmpty()
              ? ""
              : "'String%sLike': {'s3:%s': '*red'}".formatted(isNegated ? "Not" : "", conditionKey);
      return "{'Effect': '%s', 'Principal': {'AWS': ['guest', 'member']}, 'Action': 's3:%s', 'Resource': '%s', 'Condition': {%s}}"
          .formatted(
              isDeny ? "Deny" : "Allow",
              action,
              prefix.isEmpty() ? "*" : "ARN/" + prefix + "*",
              condition)
          .replace('\'', '"');
    }
  }

  private record Request(String name, List<Need> needs, Consumer<S3Client> send) {}

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node = new S3Node(directory);
    Channel root = node.enableAuthentication("alice", "guest", "member");
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(root);
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("writers").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("member").setRole("writers").build());
    StoragePermission.Builder all =
        StoragePermission.newBuilder()
            .setKind(StoragePermission.Kind.BUCKET)
            .setName("bucket-")
            .setIsPrefix(true)
            .setIsWritable(true);
    var _ =
        StorageAccessGrpc.newBlockingStub(root)
            .grant(
                RoleStoragePermission.newBuilder().setRole("writers").setPermission(all).build());
    owner = node.client();
    guest = node.clientOf(root, "guest");
    member = node.clientOf(root, "member");
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void aRequestSucceedsExactlyIfItsEffectIsAllowedAndNoGrantTakesARightAway() {
    String bucket = node.newBucket();
    TAGS.forEach(tag ->
        owner.putObject(
            b -> b.bucket(bucket).key("from/" + tag).tagging(header(tag)),
            RequestBody.fromString("x")));
    for (int seed = 1; seed <= SEEDS; seed++) {
      Random random = new Random(new Random(seed).nextLong());
      List<Rule> rules = new ArrayList<>();
      rules.add(
          random.nextBoolean() ? new Rule(false, "*", "", "", false) : Rule.random(random, false));
      Stream.generate(() -> Rule.random(random, random.nextBoolean())).limit(3).forEach(rules::add);
      List<Request> requests =
          Stream.generate(() -> request(random, bucket)).limit(REQUESTS).toList();

      List<Request> before = check(seed, bucket, rules, requests);
      rules.add(Rule.random(random, false));
      List<Request> after = check(seed, bucket, rules, requests);

      assertThat(before).as("seed %d", seed).allMatch(after::contains);
    }
  }

  /** Returns the requests that succeed for the guest. */
  private List<Request> check(int seed, String bucket, List<Rule> rules, List<Request> requests) {
    node.setPolicy(bucket, rules.stream().map(Rule::toJson).collect(joining(",")));
    List<Request> allowed = new ArrayList<>();
    for (Request request : requests) {
      String what =
          "seed %d: %s needs %s under %s".formatted(seed, request.name(), request.needs(), rules);
      boolean withoutRole = succeeds(guest, request);
      boolean withRole = succeeds(member, request);
      assertThat(withoutRole).as(what).isEqualTo(allows(rules, request, false));
      assertThat(withRole)
          .as("with a role, " + what)
          .isEqualTo(withoutRole || allows(rules, request, true));
      Need first = request.needs().getFirst();
      if (withRole && first.action().equals("PutObject")) {
        List<Tag> stored = owner.getObjectTagging(b -> b.bucket(bucket).key(first.key())).tagSet();
        assertThat(stored.stream().map(Tag::value).collect(joining()))
            .as(what)
            .isEqualTo(first.tag());
      }
      if (withoutRole) {
        allowed.add(request);
      }
    }
    return allowed;
  }

  private static boolean allows(List<Rule> rules, Request request, boolean hasRole) {
    for (Need need : request.needs()) {
      List<Rule> matching = rules.stream().filter(rule -> rule.matches(need)).toList();
      boolean isCoveredByRole = hasRole && !need.action().startsWith("PutBucket");
      if (matching.stream().anyMatch(Rule::isDeny) || (matching.isEmpty() && !isCoveredByRole)) {
        return false;
      }
    }
    return true;
  }

  private static boolean succeeds(S3Client client, Request request) {
    try {
      request.send().accept(client);
      return true;
    } catch (S3Exception e) {
      if (e.statusCode() != 403) {
        throw e;
      }
      return false;
    }
  }

  private static Request request(Random random, String bucket) {
    String tag = pick(random, TAGS);
    String sourceTag = pick(random, TAGS);
    String source = "from/" + sourceTag;
    return switch (random.nextInt(8)) {
      case 0 ->
          new Request(
              "put",
              storing(tag, ""),
              s3 ->
                  s3.putObject(
                      b -> b.bucket(bucket).key("to/k").tagging(header(tag)), RequestBody.empty()));
      case 1 -> new Request("multipart", storing(tag, ""), s3 -> uploadInParts(s3, bucket, tag));
      case 2 ->
          new Request(
              "attributes",
              List.of(new Need("GetObjectAttributes", source), new Need("GetObject", source)),
              s3 ->
                  s3.getObjectAttributes(
                      b -> b.bucket(bucket).key(source).objectAttributesWithStrings("ETag")));
      case 3 ->
          new Request(
              "versioning",
              List.of(new Need("PutBucketVersioning", "")),
              s3 ->
                  s3.putBucketVersioning(
                      b -> b.bucket(bucket).versioningConfiguration(v -> v.status("Suspended"))));
      case 4 ->
          new Request(
              "cors",
              List.of(new Need("PutBucketCors", "")),
              s3 -> s3.deleteBucketCors(b -> b.bucket(bucket)));
      default -> {
        boolean isReplace = random.nextBoolean();
        List<Need> needs = storing(isReplace ? tag : sourceTag, source);
        needs.add(new Need("GetObject", source, "", source));
        if (!isReplace && !sourceTag.isEmpty()) {
          needs.add(new Need("GetObjectTagging", source, "", source));
        }
        yield new Request(
            "copy with the header " + header(tag),
            needs,
            s3 ->
                s3.copyObject(b ->
                    b.sourceBucket(bucket)
                        .sourceKey(source)
                        .destinationBucket(bucket)
                        .destinationKey("to/k")
                        .tagging(header(tag))
                        .taggingDirective(isReplace ? "REPLACE" : "COPY")));
      }
    };
  }

  private static List<Need> storing(String tag, String source) {
    List<Need> needs = new ArrayList<>(List.of(new Need("PutObject", "to/k", tag, source)));
    if (!tag.isEmpty()) {
      needs.add(new Need("PutObjectTagging", "to/k", tag, source));
    }
    return needs;
  }

  private static void uploadInParts(S3Client s3, String bucket, String tag) {
    String id =
        s3.createMultipartUpload(b -> b.bucket(bucket).key("to/k").tagging(header(tag))).uploadId();
    String etag =
        s3.uploadPart(
                b -> b.bucket(bucket).key("to/k").uploadId(id).partNumber(1),
                RequestBody.fromString("x"))
            .eTag();
    CompletedPart part = CompletedPart.builder().partNumber(1).eTag(etag).build();
    s3.completeMultipartUpload(
        b -> b.bucket(bucket).key("to/k").uploadId(id).multipartUpload(m -> m.parts(part)));
  }

  private static String header(String tag) {
    return tag.isEmpty() ? "" : "color=" + tag;
  }

  private static String pick(Random random, List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
