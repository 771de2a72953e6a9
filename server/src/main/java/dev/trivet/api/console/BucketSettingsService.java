package dev.trivet.api.console;

import com.google.protobuf.ByteString;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.blobs.ObjectStore;
import dev.trivet.api.blobs.PolicyContext;
import dev.trivet.api.blobs.Requester;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.s3.buckets.LifecycleRules;
import dev.trivet.api.s3.buckets.RulesJson;
import dev.trivet.api.s3.errors.S3Exception;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.BucketPolicy;
import dev.trivet.api.s3.policy.MalformedPolicyException;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.webhooks.EventRules;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.BucketConfig.Kind;
import dev.trivet.proto.blobs.ConfigureBucket;
import dev.trivet.proto.blobs.LifecycleRule;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.console.BucketDetails;
import dev.trivet.proto.console.BucketDocument;
import dev.trivet.proto.console.BucketLifecycle;
import dev.trivet.proto.console.BucketPolicyDocument;
import dev.trivet.proto.console.BucketQuota;
import dev.trivet.proto.console.BucketRequest;
import dev.trivet.proto.console.BucketSettingsGrpc;
import dev.trivet.proto.console.BucketVersioning;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.webhooks.BucketEventRules;
import dev.trivet.state.auth.BucketAccess;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A bucket's settings, most of which other clients reach through S3. It accepts only what S3
 * accepts from the same user. Methods may block, and run on virtual threads.
 */
public final class BucketSettingsService extends BucketSettingsGrpc.BucketSettingsImplBase {
  private final ObjectStore objects;
  private final AuthInterceptor auth;

  private BucketSettingsService(ObjectStore objects, AuthInterceptor auth) {
    this.objects = objects;
    this.auth = auth;
  }

  public static BindableService create(ObjectStore objects, AuthInterceptor auth) {
    return PolicyContext.around(new BucketSettingsService(objects, auth));
  }

  @Override
  public void getBucket(BucketRequest request, StreamObserver<BucketDetails> observer) {
    Calls.answer(observer, () -> details(request.getBucket()));
  }

  private BucketDetails details(String name) {
    try (ReadView view = objects.view()) {
      BucketAccess access = objects.access(view, requester(view));
      BucketRecord bucket = objects.describe(view, auth.caller(), name);
      return BucketDetails.newBuilder()
          .setBucket(bucket)
          .setMayWrite(access.mayWrite(bucket))
          .setMayAdminister(access.mayAdminister(bucket))
          .build();
    }
  }

  @Override
  public void getPolicy(BucketRequest request, StreamObserver<BucketPolicyDocument> observer) {
    String bucket = request.getBucket();
    Calls.answer(
        observer,
        () -> {
          BucketConfig stored = authorize(bucket, S3Action.GET_BUCKET_POLICY, Kind.POLICY).stored();
          return describePolicy(bucket, stored.getDocument().toStringUtf8());
        });
  }

  /** A stored policy that this version cannot parse is still shown, so that it can be replaced. */
  private static BucketPolicyDocument describePolicy(String bucket, String json) {
    BucketPolicyDocument.Builder document =
        BucketPolicyDocument.newBuilder().setBucket(bucket).setJson(json);
    try {
      return document
          .setIsPublic(!json.isEmpty() && BucketPolicy.parse(json, bucket).isPublic())
          .build();
    } catch (MalformedPolicyException _) {
      return document.build();
    }
  }

  @Override
  public void setPolicy(
      BucketPolicyDocument request, StreamObserver<BucketPolicyDocument> observer) {
    Calls.answer(observer, () -> setPolicy(request.getBucket(), request.getJson()));
  }

  private BucketPolicyDocument setPolicy(String bucket, String json) {
    S3Action action = json.isEmpty() ? S3Action.DELETE_BUCKET_POLICY : S3Action.PUT_BUCKET_POLICY;
    Requester requester = authorize(bucket, action, Kind.POLICY).requester();
    BucketConfig config = null;
    if (!json.isEmpty()) {
      try {
        var _ = BucketPolicy.parse(json, bucket);
      } catch (MalformedPolicyException e) {
        throw ErrorCode.INVALID_ARGUMENT.exception(String.valueOf(e.getMessage()), e);
      }
      config = BucketConfig.newBuilder().setDocument(ByteString.copyFromUtf8(json)).build();
    }
    store(requester, bucket, Kind.POLICY, config);
    return describePolicy(bucket, json);
  }

  @Override
  public void getLifecycle(BucketRequest request, StreamObserver<BucketLifecycle> observer) {
    String bucket = request.getBucket();
    Calls.answer(
        observer,
        () -> {
          BucketConfig stored =
              authorize(bucket, S3Action.GET_LIFECYCLE_CONFIGURATION, Kind.LIFECYCLE).stored();
          return lifecycle(bucket, stored.getRulesList());
        });
  }

  @Override
  public void setLifecycle(BucketLifecycle request, StreamObserver<BucketLifecycle> observer) {
    Calls.answer(observer, () -> setLifecycle(request.getBucket(), request.getRulesList()));
  }

  private BucketLifecycle setLifecycle(String bucket, List<LifecycleRule> wanted) {
    Authorized call = authorize(bucket, S3Action.PUT_LIFECYCLE_CONFIGURATION, Kind.LIFECYCLE);
    List<LifecycleRule> rules;
    try {
      rules = wanted.isEmpty() ? wanted : LifecycleRules.validate(wanted);
    } catch (S3Exception e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(String.valueOf(e.getMessage()), e);
    }
    // The stored document stays: it says in which form S3 clients get the rules back.
    BucketConfig config = call.stored().toBuilder().clearRules().addAllRules(rules).build();
    store(call.requester(), bucket, Kind.LIFECYCLE, rules.isEmpty() ? null : config);
    return lifecycle(bucket, rules);
  }

  private static BucketLifecycle lifecycle(String bucket, List<LifecycleRule> rules) {
    return BucketLifecycle.newBuilder().setBucket(bucket).addAllRules(rules).build();
  }

  @Override
  public void getDocument(BucketDocument request, StreamObserver<BucketDocument> observer) {
    Calls.answer(observer, () -> request.toBuilder().setJson(document(request)).build());
  }

  private String document(BucketDocument request) {
    String bucket = request.getBucket();
    BucketConfig stored =
        switch (request.getKind()) {
          case POLICY -> authorize(bucket, S3Action.GET_BUCKET_POLICY, Kind.POLICY).stored();
          case CORS -> authorize(bucket, S3Action.GET_BUCKET_CORS, Kind.CORS).stored();
          case LIFECYCLE ->
              authorize(bucket, S3Action.GET_LIFECYCLE_CONFIGURATION, Kind.LIFECYCLE).stored();
          case UNRECOGNIZED -> throw unknownKind();
        };
    return request.getKind() == BucketDocument.Kind.POLICY || stored.getSerializedSize() == 0
        ? stored.getDocument().toStringUtf8()
        : RulesJson.write(stored, request.getKind() == BucketDocument.Kind.CORS);
  }

  @Override
  public void setDocument(BucketDocument request, StreamObserver<BucketDocument> observer) {
    Calls.answer(
        observer,
        () -> {
          switch (request.getKind()) {
            case POLICY -> setPolicy(request.getBucket(), request.getJson());
            case CORS -> setRules(request, S3Action.PUT_BUCKET_CORS, Kind.CORS);
            case LIFECYCLE ->
                setRules(request, S3Action.PUT_LIFECYCLE_CONFIGURATION, Kind.LIFECYCLE);
            case UNRECOGNIZED -> throw unknownKind();
          }
          return request;
        });
  }

  private void setRules(BucketDocument request, S3Action action, Kind kind) {
    Requester requester = authorize(request.getBucket(), action);
    String json = request.getJson();
    store(
        requester,
        request.getBucket(),
        kind,
        json.isEmpty() ? null : RulesJson.read(json, kind == Kind.CORS));
  }

  private static TrivetException unknownKind() {
    return ErrorCode.INVALID_ARGUMENT.exception("unknown kind of bucket setting");
  }

  @Override
  public void getEventRules(BucketRequest request, StreamObserver<BucketEventRules> observer) {
    Calls.answer(
        observer,
        () -> {
          try (ReadView view = objects.view()) {
            var _ = authorize(view, request.getBucket(), S3Action.GET_BUCKET_NOTIFICATION);
            return EventRules.read(view, request.getBucket());
          }
        });
  }

  @Override
  public void setEventRules(BucketEventRules request, StreamObserver<BucketEventRules> observer) {
    Calls.answer(
        observer,
        () -> {
          Requester requester = authorize(request.getBucket(), S3Action.PUT_BUCKET_NOTIFICATION);
          return EventRules.replace(
              objects.writer(requester), request.getBucket(), request.getRulesList());
        });
  }

  @Override
  public void setVersioning(BucketVersioning request, StreamObserver<BucketVersioning> observer) {
    Calls.answer(
        observer,
        () -> {
          update(
              authorize(request.getBucket(), S3Action.PUT_BUCKET_VERSIONING),
              UpdateBucket.newBuilder()
                  .setBucket(request.getBucket())
                  .setVersioningValue(request.getVersioningValue()));
          return request;
        });
  }

  /** S3 has no such action, so no policy applies. Apply requires root. */
  @Override
  public void setQuota(BucketQuota request, StreamObserver<BucketQuota> observer) {
    Calls.answer(
        observer,
        () -> {
          Requester requester;
          try (ReadView view = objects.view()) {
            requester = requester(view);
          }
          update(
              requester,
              UpdateBucket.newBuilder()
                  .setBucket(request.getBucket())
                  .setQuotaBytes(request.getQuotaBytes()));
          return request;
        });
  }

  private void update(Requester requester, UpdateBucket.Builder change) {
    var _ = objects.writer(requester).apply(ObjectCommand.newBuilder().setUpdateBucket(change));
  }

  /**
   * @param stored the default instance if the bucket has no such configuration
   */
  private record Authorized(Requester requester, BucketConfig stored) {}

  private Authorized authorize(String bucket, S3Action action, Kind kind) {
    try (ReadView view = objects.view()) {
      Requester requester = authorize(view, bucket, action);
      BucketConfig stored = ObjectQueries.config(view, bucket, kind);
      return new Authorized(requester, stored == null ? BucketConfig.getDefaultInstance() : stored);
    }
  }

  private Requester authorize(String bucket, S3Action action) {
    try (ReadView view = objects.view()) {
      return authorize(view, bucket, action);
    }
  }

  private Requester authorize(Rows rows, String name, S3Action action) {
    Requester requester = requester(rows);
    BucketAccess access = objects.access(rows, requester);
    BucketRecord bucket = ObjectQueries.requireBucket(rows, name);
    if (action.level() == S3Action.Level.READ) {
      access.requireRead(bucket);
    } else {
      access.requireAdminister(bucket);
    }
    objects.requireNoDeny(rows, auth.caller(), AccessRequest.of(action, name, ""));
    return requester;
  }

  private Requester requester(Rows rows) {
    return new Requester(auth.caller().storage(rows).caller(), List.of());
  }

  /** Apply checks the requester's rights again. A null config deletes the stored one. */
  private void store(Requester requester, String bucket, Kind kind, @Nullable BucketConfig config) {
    ConfigureBucket.Builder command = ConfigureBucket.newBuilder().setBucket(bucket).setKind(kind);
    if (config != null) {
      command.setConfig(config);
    }
    var _ = objects.writer(requester).apply(ObjectCommand.newBuilder().setConfigureBucket(command));
  }
}
