package dev.trivet.api.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.api.gateway.JsonGateway;
import dev.trivet.api.s3.call.Transfers;
import dev.trivet.api.s3.objects.BodyReceiver;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeysGrpc;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.console.BucketSettingsGrpc;
import dev.trivet.proto.console.ConsoleGrpc;
import dev.trivet.store.Cursor;
import dev.trivet.store.ReadView;
import dev.trivet.store.Table;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Makes every RPC, HTTP request and S3 operation as nobody, as a user without rights, as a viewer,
 * and with a key for one bucket. The calls come from the node's own tables, and each needs a rule
 * here.
 *
 * <p>All that these callers must not reach is named "hidden", and has a size of 7777 bytes.
 */
@Timeout(240)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class EveryCallTest {
  private static final String HIDDEN = "hidden";

  /** The key's bucket. Its name is the start of the other two. */
  private static final String OWN = "hid";

  private static final String MISSING = "hid-missing";
  private static final Pattern LEAK = Pattern.compile("hidden|aGlkZGVu|\\b7777\\b");
  private static final Pattern COUNT =
      Pattern.compile("(volume|bucket|snapshot|trash)_?[cC]ount\"?: ?\"?[1-9]");

  /** All users share the names of volumes and buckets, so a caller may learn that one is taken. */
  private static final Pattern DENIAL =
      Pattern.compile(
          "permission denied|user name is empty|invalid auth token|(bucket|hidden) exists");

  private static final Pattern S3_DENIAL =
      Pattern.compile("^403 |AccessDenied|BucketAlreadyExists");
  private static final Set<String> NAME_FIELDS =
      Set.of("bucket", "key", "volume", "volumes", "name", "user", "role");

  /**
   * What any request may change: the clock, counters, tokens, leases without keys, and request ids.
   */
  private static final Set<Table> INCIDENTAL =
      EnumSet.of(Table.META, Table.AUTH_TOKEN, Table.DUE, Table.LEASE, Table.REQUEST, Table.LOCAL);

  private enum Rule {
    /** Needs no login. */
    OPEN,
    /** Any user may call it, and sees only its own data. */
    ANY_USER,
    /** Needs a right to what it names, or the root role. */
    CLOSED
  }

  private static final Map<String, Rule> RULES = new HashMap<>();

  static {
    add(Rule.OPEN, "Auth", "Authenticate AuthStatus");
    add(Rule.OPEN, "Cluster", "MemberList");
    add(Rule.OPEN, "Health", "Check List Watch");
    add(Rule.OPEN, "Console", "GetOverview");
    add(
        Rule.OPEN,
        "",
        "ca.pem livez readyz health version metrics ui ui/ ui/login ui/logout v3/ v3beta/");
    add(Rule.ANY_USER, "Lease", "LeaseGrant LeaseTimeToLive");
    add(Rule.ANY_USER, "Maintenance", "Status Alarm");
    add(Rule.ANY_USER, "Volumes", "ListVolumes");
    add(Rule.ANY_USER, "Admin", "Status");
    add(Rule.ANY_USER, "Settings", "GetSettings");
    add(Rule.ANY_USER, "Monitor", "GetHistory GetEvents");
    add(Rule.ANY_USER, "Console", "PresignUrl");
    add(Rule.ANY_USER, "", "ui/activity");
    add(Rule.CLOSED, "", "ui/upload ui/download/object ui/download/file");
    add(Rule.CLOSED, "KV", "Range RangeStream Put DeleteRange Txn Compact");
    add(Rule.CLOSED, "Watch", "Watch");
    add(Rule.CLOSED, "Lease", "LeaseRevoke LeaseKeepAlive LeaseLeases");
    add(Rule.CLOSED, "Cluster", "MemberAdd MemberRemove MemberUpdate MemberPromote");
    add(Rule.CLOSED, "Maintenance", "Hash HashKV Defragment Snapshot MoveLeader Downgrade");
    add(Rule.CLOSED, "Auth", "AuthEnable AuthDisable UserAdd UserGet UserList UserDelete");
    add(Rule.CLOSED, "Auth", "UserChangePassword UserGrantRole UserRevokeRole RoleAdd RoleGet");
    add(Rule.CLOSED, "Auth", "RoleList RoleDelete RoleGrantPermission RoleRevokePermission");
    add(Rule.CLOSED, "Lock", "Lock Unlock");
    add(Rule.CLOSED, "Election", "Campaign Proclaim Leader Observe Resign");
    add(Rule.CLOSED, "Blobs", "CreateBucket DeleteBucket ListBuckets SetBucketOwner");
    add(Rule.CLOSED, "Blobs", "PutBlob GetBlob HeadBlob DeleteBlob ListBlobs");
    add(Rule.CLOSED, "Objects", "UpdateBucket Head ListObjects ListVersions Copy Delete Transact");
    add(Rule.CLOSED, "Objects", "CreateUpload UploadPart CopyPart CompleteUpload AbortUpload");
    add(Rule.CLOSED, "Objects", "ListUploads ListParts");
    add(Rule.CLOSED, "Transfers", "Apply Put UpdateObject ImportConfig");
    add(Rule.CLOSED, "Volumes", "CreateVolume CloneVolume CreateVolumeWithRoot DeleteVolume");
    add(Rule.CLOSED, "Volumes", "GetVolume UpdateVolume UndeleteVolume PurgeTrash OpenSession");
    add(Rule.CLOSED, "Volumes", "RenewSession CloseSession DescribeSession Lookup GetAttributes");
    add(
        Rule.CLOSED,
        "Volumes",
        "ReadDirectory GetXattrs Seek ReadFile ReadRange WriteExtent Mutate");
    add(Rule.CLOSED, "VolumeSnapshots", "List Create Delete Rollback");
    add(Rule.CLOSED, "SharedMounts", "FollowChanges ReadShared UpdateMount");
    add(Rule.CLOSED, "MountSessions", "RequestLocks Acknowledge");
    add(Rule.CLOSED, "Admin", "AddMember PromoteMember RemoveMember TransferLeader Restore");
    add(Rule.CLOSED, "Admin", "CloseJournal AddStorageMember DrainMember SetZone");
    add(Rule.CLOSED, "Settings", "FinalizeUpgrade ChangeSettings");
    add(Rule.CLOSED, "StorageAccess", "Grant Revoke GetRole");
    add(Rule.CLOSED, "AccessKeys", "Create List Delete Import Confirm");
    add(Rule.CLOSED, "Webhooks", "Set List Export SetExported Remove Test Dismiss Skip");
    add(Rule.CLOSED, "Webhooks", "GetEventRules SetEventRules");
    add(Rule.CLOSED, "BucketSettings", "GetBucket GetPolicy SetPolicy GetLifecycle SetLifecycle");
    add(Rule.CLOSED, "BucketSettings", "GetEventRules SetEventRules SetVersioning SetQuota");
    add(Rule.CLOSED, "BucketSettings", "GetDocument SetDocument");
    add(Rule.CLOSED, "Monitor", "GetDiagnostics");
    add(Rule.CLOSED, "Backups", "UpdateRun ReadRows ReadExtent ReadExtents FindMissing");
    add(Rule.CLOSED, "Backups", "WriteExtent ListHistory Restore");
    add(Rule.CLOSED, "Standby", "GetStatus Update Promote");
    add(Rule.CLOSED, "Erasure", "GetErasure StartErasure");
    add(Rule.CLOSED, "Services", "Report Check ExchangeSilences ListFootprints ReportDrill");
    add(Rule.CLOSED, "Scrub", "GetScrub StartScrub");
  }

  /** Those closed calls that a viewer may make. It may learn what is named "hidden". */
  private static final Set<String> OF_A_VIEWER =
      Set.of(
          ("Volumes/GetVolume VolumeSnapshots/List Blobs/ListBuckets BucketSettings/GetBucket Webhooks/List"
                  + " Monitor/GetDiagnostics Backups/ListHistory Standby/GetStatus Erasure/GetErasure"
                  + " Services/Check Scrub/GetScrub")
              .split(" ", -1));

  /** In every key's value, name and content of an object, and secret. Also in Base64. */
  private static final Pattern CONTENT = Pattern.compile("classified|Y2xhc3NpZmllZ");

  /** Requests that filling in the names does not make valid. */
  private static final Map<String, String> REQUESTS =
      Map.of(
          "Objects/Transact",
          "conditions { bucket: 'NAME' key: 'NAME' }",
          "KV/Txn",
          "success { request_range { key: 'NAME' } }",
          "Transfers/Put",
          "header { put { bucket: 'NAME' key: 'NAME' content { md5: '\\xd4\\x1d\\x8c\\xd9\\x8f\\x00\\xb2\\x04\\xe9\\x80\\x09\\x98\\xec\\xf8\\x42\\x7e' } } }",
          "AccessKeys/Create",
          "bucket: 'NAME'",
          // It would repeat the services of its request.
          "Services/Check",
          "");

  /** What the key may do in its own bucket. */
  private static final Set<String> OF_THE_KEY =
      Set.of(
          ("CreateBucket HeadBucket ListObjects ListObjectVersions ListMultipartUploads PostObject DeleteObjects"
                  + " GetBucketLocation GetBucketVersioning GetObjectLockConfiguration GetBucketLifecycle GetBucketCors"
                  + " GetBucketPolicy GetBucketPolicyStatus GetBucketTagging GetBucketNotification GetBucketAcl PutBucketAcl"
                  + " GetObject HeadObject GetObjectAttributes PutObject DeleteObject CreateMultipartUpload UploadPart"
                  + " CompleteMultipartUpload AbortMultipartUpload ListParts GetObjectTagging PutObjectTagging"
                  + " DeleteObjectTagging GetObjectRetention ListObjectAnnotations GetObjectLegalHold PutObjectLegalHold"
                  + " GetObjectAcl PutObjectAcl")
              .split(" ", -1));

  /** What it may not. */
  private static final Set<String> OF_THE_OWNER =
      Set.of(
          ("DeleteBucket PutBucketVersioning PutObjectLockConfiguration PutBucketLifecycle DeleteBucketLifecycle"
                  + " PutBucketCors DeleteBucketCors PutBucketPolicy DeleteBucketPolicy PutBucketTagging"
                  + " DeleteBucketTagging PutBucketNotification PutObjectRetention")
              .split(" ", -1));

  /** Bodies that are parsed before their request is authorized. */
  private static final Map<String, String> S3_BODIES =
      Map.of(
          "DeleteObjects", "<Delete><Object><Key>hidden</Key></Object></Delete>",
          "PutObjectTagging", "<Tagging><TagSet/></Tagging>",
          "CompleteMultipartUpload",
              "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>a</ETag></Part></CompleteMultipartUpload>");

  private static void add(Rule rule, String service, String methods) {
    Splitter.on(' ').split(methods).forEach(method -> RULES.put(service + "/" + method, rule));
  }

  private final Path directory;
  private final S3Node node;
  private final NodeCalls calls;
  private final Map<String, MethodDescriptor<?, ?>> methods = new TreeMap<>();

  /** The values of other fields than names. */
  private final Map<String, Object> values = new HashMap<>();

  private final AccessKey bucketKey;
  private final AccessKey usersKey;
  private final List<String> faults = new ArrayList<>();
  private final AccessKey viewersKey;
  private String usersCookie;
  private String viewersCookie;

  EveryCallTest(@TempDir Path directory) throws Exception {
    this.directory = directory;
    node = new S3Node(directory);
    calls = new NodeCalls(node);
    node.served()
        .services()
        .forEach(service -> addMethods(service.bindService().getServiceDescriptor()));
    Channel root = node.enableAuthentication("plain", "watcher", HIDDEN);
    prepare(root, "Auth/UserRevokeRole", "name: 'watcher' role: 'bucket-creator'");
    prepare(root, "Auth/UserGrantRole", "user: 'watcher' role: 'viewer'");
    prepare(root, "KV/Put", "key: 'classified' value: 'classified'");
    prepare(
        root,
        "Webhooks/Set",
        "name: 'events' settings { type: EVENTS } target { url: 'http://127.0.0.1:1/classified' token: 'classified' }");
    prepare(root, "Auth/UserRevokeRole", "name: 'plain' role: 'bucket-creator'");
    prepare(root, "Auth/RoleAdd", "name: 'hidden'");
    prepare(root, "Lease/LeaseGrant", "ID: 5 TTL: 3600");
    prepare(root, "KV/Put", "key: 'hidden' value: 'hidden' lease: 5");
    prepare(root, "Volumes/CreateVolume", "name: 'hidden'");
    prepare(root, "Volumes/DeleteVolume", "name: 'hidden'");
    prepare(root, "Volumes/CreateVolume", "name: 'hidden' shared: true");
    prepare(root, "VolumeSnapshots/Create", "volumes: 'hidden' name: 'hidden'");
    prepare(
        root,
        "Volumes/OpenSession",
        "volume: 'hidden' session_id: 9 ttl_millis: 3600000 can_share: true can_report_locks: true");
    prepare(root, "Blobs/CreateBucket", "bucket: 'hid'");
    prepare(root, "Blobs/CreateBucket", "bucket: 'hidden'");
    S3Client s3 = node.clientOf(root, "root");
    s3.putObject(put -> put.bucket(HIDDEN).key(HIDDEN), RequestBody.fromBytes(new byte[7777]));
    s3.putObject(put -> put.bucket(HIDDEN).key("classified"), RequestBody.fromString("classified"));
    values.put(
        "upload_id",
        s3.createMultipartUpload(create -> create.bucket(HIDDEN).key(HIDDEN)).uploadId());
    values.put(
        "access_key_id",
        createKey(root, CreateAccessKeyRequest.newBuilder().setUser(HIDDEN)).getAccessKeyId());
    values.putAll(
        Map.of(
            "session_id",
            9L,
            "ID",
            5L,
            "lease",
            5L,
            "inode",
            1L,
            "parent",
            1L,
            "length",
            1L,
            "ttl_millis",
            60_000L,
            "TTL",
            60L,
            "number",
            1));
    bucketKey = createKey(root, CreateAccessKeyRequest.newBuilder().setBucket(OWN));
    usersKey = createKey(root, CreateAccessKeyRequest.newBuilder().setUser("plain"));
    viewersKey = createKey(root, CreateAccessKeyRequest.newBuilder().setUser("watcher"));
    usersCookie = calls.logIn("plain");
    viewersCookie = calls.logIn("watcher");
  }

  @AfterAll
  void stop() {
    calls.close();
    node.close();
  }

  @Test
  void noRpcReachesBeyondItsCallersRights() {
    assertChangesNothing(() ->
        methods.forEach((name, method) ->
            forEachCaller(
                name,
                (cookie, target) ->
                    NodeCalls.next(
                        NodeCalls.open(
                            calls.withToken(NodeCalls.tokenIn(cookie)),
                            method,
                            request(name, method, target))))));
  }

  @Test
  void noHttpRouteReachesBeyondItsCallersRights() {
    Set<String> paths = new TreeSet<>(node.served().handlers().keySet());
    paths.addAll(node.served().conversations().keySet());

    assertThat(paths).contains("/v3/kv/put", "/ui/api/Blobs/ListBuckets", "/metrics");
    assertChangesNothing(() -> paths.forEach(this::callRoute));
  }

  @Test
  void noS3OperationReachesBeyondItsCallersRights() {
    Routes routes = new Routes(new BodyReceiver(directory, new Transfers()));
    Map<String, Operation> operations = new TreeMap<>(routes.ofBuckets);
    routes.ofObjects.forEach((route, operation) -> operations.put(route + " /hidden", operation));

    assertChangesNothing(() -> {
      for (AccessKey key :
          List.of(AccessKey.getDefaultInstance(), usersKey, viewersKey, bucketKey)) {
        String listing = s3(key, "GET ", "ListBuckets", "", Map.of());
        check("ListBuckets", listing, S3_DENIAL, key.getUser().isEmpty());
        operations.forEach((route, operation) -> {
          check(
              operation.name() + " by " + key.getUser(),
              s3(key, route, operation.name(), HIDDEN, Map.of()),
              S3_DENIAL,
              true);
          check(
              operation.name(),
              s3(key, route, operation.name(), MISSING, Map.of()),
              S3_DENIAL,
              false);
        });
        for (String route : List.of("PUT  /copy", "PUT uploadId /copy")) {
          check(
              "copy " + route,
              s3(key, route, "Copy", OWN, Map.of("x-amz-copy-source", "/hidden/hidden")),
              S3_DENIAL,
              true);
        }
      }
    });
    assertThat(operations.values())
        .extracting(Operation::name)
        .hasSameElementsAs(Sets.union(OF_THE_KEY, OF_THE_OWNER));
    assertThat(operations.entrySet())
        .allSatisfy(each -> {
          String name = each.getValue().name();
          String outcome = s3(bucketKey, each.getKey(), name, OWN, Map.of());
          assertThat(S3_DENIAL.matcher(outcome).find())
              .as("%s is denied: %s", name, outcome)
              .isEqualTo(OF_THE_OWNER.contains(name));
        });
  }

  private void callRoute(String path) {
    String gateway = JsonGateway.METHODS.get(path.replaceFirst("^/v3(beta)?", ""));
    String name = gateway != null ? shortName(gateway) : path.replaceFirst("^/ui/api/", "");
    MethodDescriptor<?, ?> method =
        methods.containsKey(name) ? methods.get(name) : consoleMethod(name);
    boolean isGet = path.contains("/download/") || !node.served().conversations().containsKey(path);
    forEachCaller(
        name,
        (cookie, target) ->
            method == null
                ? calls.http(
                    isGet ? "GET" : "POST",
                    path + "?bucket=%1$s&key=%1$s&volume=%1$s&inode=1".formatted(target),
                    cookie,
                    isGet ? "" : "{}")
                : calls.http("POST", path, cookie, json(request(name, method, target))));
    if (path.equals("/ui/logout")) {
      usersCookie = calls.logIn("plain");
      viewersCookie = calls.logIn("watcher");
    }
  }

  /** Makes a call, from a cookie and the name of its target, as each caller and with each name. */
  private void forEachCaller(String name, BinaryOperator<String> call) {
    Rule rule = RULES.get(name);
    if (rule == null) {
      faults.add(name + " has no rule");
      return;
    }
    for (String target : List.of(HIDDEN, "classified", MISSING, "")) {
      checkViewer(name, rule, target, call.apply(viewersCookie, target));
    }
    // An access key is no login.
    String keyAsToken = usersCookie.replaceFirst("=.*", "=" + bucketKey.getSecretAccessKey());
    for (String cookie : List.of("", keyAsToken, usersCookie)) {
      boolean isUser = cookie.equals(usersCookie);
      String who = isUser ? " by a user" : cookie.isEmpty() ? " by nobody" : " with a key";
      check(
          name + who,
          call.apply(cookie, HIDDEN),
          DENIAL,
          rule == Rule.CLOSED || (rule == Rule.ANY_USER && !isUser));
      if (isUser) {
        check(name + " of a new name", call.apply(cookie, MISSING), DENIAL, false);
        check(name + " without a name", call.apply(cookie, ""), DENIAL, false);
      }
    }
  }

  private void checkViewer(String call, Rule rule, String target, String outcome) {
    boolean isDenied = DENIAL.matcher(outcome).find();
    String fault = null;
    if (target.equals(HIDDEN) && rule == Rule.CLOSED && isDenied == OF_A_VIEWER.contains(call)) {
      fault = isDenied ? "was denied" : "was not denied";
    } else if (!isDenied && outcome.startsWith(NodeCalls.OK) && CONTENT.matcher(outcome).find()) {
      fault = "revealed content";
    }
    if (fault != null) {
      faults.add(call + " by a viewer " + fault + ": " + Ascii.truncate(outcome, 500, "..."));
    }
  }

  /** An error may repeat the names of its request. */
  private void check(String call, String outcome, Pattern denial, boolean mustBeDenied) {
    boolean isDenied = denial.matcher(outcome).find();
    if (mustBeDenied && !isDenied) {
      faults.add(call + " was not denied: " + Ascii.truncate(outcome, 200, "..."));
    } else if (!isDenied
        && outcome.startsWith(NodeCalls.OK)
        && !call.startsWith("/metrics")
        && LEAK.matcher(outcome).find()) {
      faults.add(call + " revealed something: " + Ascii.truncate(outcome, 2_000, "..."));
    } else if (call.startsWith("/metrics") && outcome.contains(HIDDEN)) {
      // The metrics have the cluster's totals, as etcd's do.
      faults.add(call + " revealed a name");
    } else if (COUNT.matcher(outcome).find()) {
      faults.add(call + " counted something: " + Ascii.truncate(outcome, 2_000, "..."));
    }
  }

  private void assertChangesNothing(Runnable requests) {
    faults.clear();
    Map<Table, List<ByteString>> before = rows();

    requests.run();

    Map<Table, List<ByteString>> after = rows();
    before.keySet().stream()
        .filter(table -> !Objects.equals(before.get(table), after.get(table)))
        .forEach(table -> faults.add("the table " + table + " has changed"));
    assertThat(String.join("\n", faults)).isEmpty();
  }

  private Map<Table, List<ByteString>> rows() {
    Map<Table, List<ByteString>> tables = new EnumMap<>(Table.class);
    try (ReadView view = node.store().view()) {
      for (Table table : EnumSet.complementOf(EnumSet.copyOf(INCIDENTAL))) {
        List<ByteString> rows = new ArrayList<>();
        try (Cursor cursor = view.scan(table, new byte[0], null)) {
          while (cursor.next()) {
            rows.add(ByteString.copyFrom(cursor.key()));
            // A key's row also has its last use.
            rows.add(
                table == Table.ACCESS_KEY ? ByteString.EMPTY : ByteString.copyFrom(cursor.value()));
          }
        }
        tables.put(table, rows);
      }
    }
    return tables;
  }

  private Message request(String name, MethodDescriptor<?, ?> method, String target) {
    Message empty = NodeCalls.request(method, "");
    if (target.isEmpty()) {
      return empty;
    }
    String text = REQUESTS.get(name);
    return text == null
        ? fill(empty.toBuilder(), target, 0)
        : NodeCalls.request(method, text.replace("NAME", target));
  }

  /** Sets each field that names something, and of a oneof the first. */
  private Message fill(Message.Builder message, String target, int depth) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      Object value = valueOf(message, field, target, depth);
      if (value != null && field.isRepeated()) {
        message.addRepeatedField(field, value);
      } else if (value != null
          && (field.getContainingOneof() == null
              || !message.hasOneof(field.getContainingOneof()))) {
        message.setField(field, value);
      }
    }
    return message.build();
  }

  private @Nullable Object valueOf(
      Message.Builder message, FieldDescriptor field, String target, int depth) {
    if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
      Message nested =
          depth < 3 && !field.isMapField()
              ? fill(message.newBuilderForField(field), target, depth + 1)
              : null;
      return nested == null || nested.getSerializedSize() == 0 ? null : nested;
    }
    boolean isName = NAME_FIELDS.contains(field.getName());
    Object value = values.get(field.getName());
    return switch (field.getJavaType()) {
      case STRING -> isName ? target : value instanceof String ? value : null;
      case BYTE_STRING -> isName ? ByteString.copyFromUtf8(target) : null;
      case LONG -> value instanceof Long ? value : null;
      case INT -> value instanceof Integer ? value : null;
      default -> null;
    };
  }

  /**
   * Makes an S3 request, which is anonymous if the key is the default instance.
   *
   * @param route the method, the subresource and the object's path, with spaces between them
   */
  private String s3(
      AccessKey key, String route, String operation, String bucket, Map<String, String> headers) {
    List<String> parts = Splitter.on(' ').splitToList(route + " ");
    String query =
        parts.get(1).equals("uploadId")
            ? "uploadId="
                + values.get("upload_id")
                + (route.startsWith("PUT") ? "&partNumber=1" : "")
            : parts.get(1);
    URI uri =
        URI.create(
            "http://127.0.0.1:%d/%s%s%s"
                .formatted(node.port(), bucket, parts.get(2), query.isEmpty() ? "" : "?" + query));
    HttpRequest.Builder request = HttpRequest.newBuilder(uri);
    if (operation.equals("PostObject")) {
      return calls.outcome(
          request
              .header("Content-Type", "multipart/form-data; boundary=b")
              .POST(BodyPublishers.ofString(form(key, bucket))));
    }
    SdkHttpRequest.Builder unsigned =
        SdkHttpRequest.builder().uri(uri).method(SdkHttpMethod.valueOf(parts.get(0)));
    headers.forEach(unsigned::putHeader);
    if (operation.equals("GetObjectAttributes")) {
      unsigned.putHeader("x-amz-object-attributes", "ETag");
    }
    String body = S3_BODIES.getOrDefault(operation, "");
    SdkHttpRequest signed =
        key.getUser().isEmpty()
            ? unsigned.build()
            : AwsV4HttpSigner.create()
                .sign(signing ->
                    signing
                        .identity(
                            AwsCredentialsIdentity.create(
                                key.getAccessKeyId(), key.getSecretAccessKey()))
                        .request(unsigned.build())
                        .payload(ContentStreamProvider.fromUtf8String(body))
                        .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
                        .putProperty(AwsV4HttpSigner.REGION_NAME, "us-east-1"))
                .request();
    signed.toBuilder()
        .removeHeader("Host")
        .removeHeader("Content-Length")
        .forEachHeader((name, all) -> request.header(name, all.getFirst()));
    return calls.outcome(request.method(parts.get(0), BodyPublishers.ofString(body)));
  }

  /** A browser's upload, whose signature is among its fields. */
  private static String form(AccessKey key, String bucket) {
    Map<String, String> fields = new TreeMap<>(Map.of("key", "posted"));
    if (!key.getUser().isEmpty()) {
      String scope = "20990101/us-east-1/s3/aws4_request";
      fields.put("x-amz-algorithm", "AWS4-HMAC-SHA256");
      fields.put("x-amz-credential", key.getAccessKeyId() + "/" + scope);
      StringBuilder policy =
          new StringBuilder("{\"expiration\":\"2099-01-01T00:00:00Z\",\"conditions\":[");
      fields.forEach((name, value) -> policy.append("{\"%s\":\"%s\"},".formatted(name, value)));
      String encoded =
          Base64.getEncoder()
              .encodeToString((policy + "{\"bucket\":\"" + bucket + "\"}]}").getBytes(UTF_8));
      byte[] signature = ("AWS4" + key.getSecretAccessKey()).getBytes(UTF_8);
      for (String step : Iterables.concat(Splitter.on('/').split(scope), List.of(encoded))) {
        signature = Hashing.hmacSha256(signature).hashString(step, UTF_8).asBytes();
      }
      fields.putAll(
          Map.of("policy", encoded, "x-amz-signature", HexFormat.of().formatHex(signature)));
    }
    StringBuilder form = new StringBuilder();
    String part = "--b\r\nContent-Disposition: form-data; name=\"%s\"\r\n\r\n%s\r\n";
    fields.forEach((name, value) -> form.append(part.formatted(name, value)));
    return form + part.formatted("file", "text") + "--b--\r\n";
  }

  private void addMethods(ServiceDescriptor service) {
    service
        .getMethods()
        .forEach(method -> methods.put(shortName(method.getFullMethodName()), method));
  }

  /** A method of the services that only the console has; null if there is none. */
  private static @Nullable MethodDescriptor<?, ?> consoleMethod(String name) {
    return Stream.of(ConsoleGrpc.getServiceDescriptor(), BucketSettingsGrpc.getServiceDescriptor())
        .<MethodDescriptor<?, ?>>flatMap(service -> service.getMethods().stream())
        .filter(method -> shortName(method.getFullMethodName()).equals(name))
        .findAny()
        .orElse(null);
  }

  private static String shortName(String fullMethodName) {
    return fullMethodName.substring(fullMethodName.lastIndexOf('.') + 1);
  }

  private void prepare(Channel root, String method, String request) {
    assertThat(NodeCalls.call(root, Objects.requireNonNull(methods.get(method)), request))
        .startsWith(NodeCalls.OK);
  }

  private static AccessKey createKey(Channel root, CreateAccessKeyRequest.Builder settings) {
    return AccessKeysGrpc.newBlockingStub(root).create(settings.build());
  }

  private static String json(Message message) {
    try {
      return JsonFormat.printer().print(message);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }
}
