package dev.trivet.api.accesskeys;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.s3.policy.KeyScope;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.accesskeys.AccessKeysGrpc;
import dev.trivet.proto.accesskeys.ConfirmAccessKeyRequest;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.accesskeys.DeleteAccessKeyRequest;
import dev.trivet.proto.accesskeys.DeleteAccessKeyResponse;
import dev.trivet.proto.accesskeys.ImportAccessKeyRequest;
import dev.trivet.proto.accesskeys.ListAccessKeysRequest;
import dev.trivet.proto.accesskeys.ListAccessKeysResponse;
import dev.trivet.proto.accesskeys.UpdateAccessKey;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.auth.AccessKeyTable;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.regex.Pattern;

/** The gRPC service AccessKeys. */
public final class AccessKeysService extends AccessKeysGrpc.AccessKeysImplBase {
  private static final int MAX_TEXT_BYTES = 256;
  private static final int MIN_SECRET_BYTES = 8;
  private static final Duration MAX_LIFETIME = Duration.ofDays(36_500);

  /** Slashes and commas separate the fields of a signature. */
  private static final Pattern IMPORTED_ID = Pattern.compile("[!-~&&[^/,]]{3,128}");

  private static final Pattern BUCKET_PREFIX = Pattern.compile("[a-z0-9.-]{0,63}");

  private final CommandLog log;
  private final Store store;
  private final SecretKeys secretKeys;
  private final AuthInterceptor authInterceptor;

  /** 0 if this node does not serve S3. */
  private final int s3Port;

  public AccessKeysService(
      CommandLog log,
      Store store,
      SecretKeys secretKeys,
      AuthInterceptor authInterceptor,
      int s3Port) {
    this.s3Port = s3Port;
    this.log = log;
    this.store = store;
    this.secretKeys = secretKeys;
    this.authInterceptor = authInterceptor;
  }

  @Override
  public void create(CreateAccessKeyRequest request, StreamObserver<AccessKey> observer) {
    Caller caller = authInterceptor.caller();
    Calls.answer(
        observer,
        () -> {
          AccessKeyRecord proposed = secretKeys.newKey(validated(withUser(request, caller)));
          // For a retry, the outcome is the first attempt's key, so the caller is checked again.
          AccessKeyRecord key =
              propose(Command.newBuilder().setCreateAccessKey(proposed)).getAccessKey();
          try (ReadView view = store.view()) {
            caller.requireRootOrUser(view, key.getSettings().getUser());
          }
          return describe(key)
              .setSecretAccessKey(secretKeys.secretKeyOf(key))
              .setS3Port(s3Port)
              .build();
        });
  }

  @Override
  public void import_(ImportAccessKeyRequest request, StreamObserver<AccessKey> observer) {
    Caller caller = authInterceptor.caller();
    Calls.answer(
        observer,
        () ->
            describe(
                    importKey(
                        request.toBuilder()
                            .setSettings(withUser(request.getSettings(), caller))
                            .build()))
                .build());
  }

  @Override
  public void confirm(ConfirmAccessKeyRequest request, StreamObserver<AccessKey> observer) {
    Calls.answer(
        observer,
        () -> {
          requireShort("an access key id", request.getAccessKeyIdBytes());
          UpdateAccessKey.Builder update =
              UpdateAccessKey.newBuilder()
                  .setAccessKeyId(request.getAccessKeyId())
                  .setConfirm(true);
          return describe(propose(Command.newBuilder().setUpdateAccessKey(update)).getAccessKey())
              .build();
        });
  }

  /** A key for one bucket belongs to the caller by default, or to root without authentication. */
  private CreateAccessKeyRequest withUser(CreateAccessKeyRequest request, Caller caller) {
    if (!request.getUser().isEmpty() || request.getBucket().isEmpty()) {
      return request;
    }
    Calls.awaitBarrier(log.readBarrier());
    try (ReadView view = store.view()) {
      String user = caller.userName(view);
      return request.toBuilder().setUser(user.isEmpty() ? "root" : user).build();
    }
  }

  private AccessKeyRecord importKey(ImportAccessKeyRequest request) {
    requireImportable(request);
    String id = request.getAccessKeyId();
    Command.Builder create =
        Command.newBuilder()
            .setCreateAccessKey(
                secretKeys.importedKey(
                    validated(request.getSettings()), id, request.getSecretAccessKey()));
    // If the id exists, the outcome is the stored key.
    AccessKeyRecord key = propose(create).getAccessKey();
    if (secretKeys.statusOf(key) == AccessKey.Status.WRONG_SECRET) {
      var _ =
          propose(
              Command.newBuilder()
                  .setDeleteAccessKey(DeleteAccessKeyRequest.newBuilder().setAccessKeyId(id)));
      key = propose(create).getAccessKey();
    }
    if (!key.getSettings().equals(request.getSettings())
        || !MessageDigest.isEqual(
            secretKeys.secretKeyOf(key).getBytes(UTF_8),
            request.getSecretAccessKeyBytes().toByteArray())) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "access key " + id + " exists with another secret key, user or options; delete it first");
    }
    return key;
  }

  /** The messages quote neither value, because a user may have swapped them. */
  private static void requireImportable(ImportAccessKeyRequest request) {
    if (!IMPORTED_ID.matcher(request.getAccessKeyId()).matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an access key id has 3 to 128 printable ASCII characters, without spaces, slashes and commas");
    }
    requireShort("a secret key", request.getSecretAccessKeyBytes());
    if (request.getSecretAccessKeyBytes().size() < MIN_SECRET_BYTES
        || request.getSecretAccessKey().chars().anyMatch(Character::isISOControl)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a secret key has at least " + MIN_SECRET_BYTES + " bytes, and no control characters");
    }
  }

  @Override
  public void list(ListAccessKeysRequest request, StreamObserver<ListAccessKeysResponse> observer) {
    Caller caller = authInterceptor.caller();
    Calls.answer(
        observer,
        () -> {
          Calls.awaitBarrier(log.readBarrier());
          try (ReadView view = store.view()) {
            String user =
                request.getUser().isEmpty() ? caller.restrictedUser(view) : request.getUser();
            if (user != null) {
              caller.requireRootOrUser(view, user);
            }
            ListAccessKeysResponse.Builder response = ListAccessKeysResponse.newBuilder();
            for (AccessKeyRecord key : AccessKeyTable.all(view)) {
              if (user == null || user.equals(key.getSettings().getUser())) {
                response.addKeys(describe(key));
              }
            }
            return response.build();
          }
        });
  }

  @Override
  public void delete(
      DeleteAccessKeyRequest request, StreamObserver<DeleteAccessKeyResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          requireShort("an access key id", request.getAccessKeyIdBytes());
          DeleteAccessKeyRequest known =
              DeleteAccessKeyRequest.newBuilder().setAccessKeyId(request.getAccessKeyId()).build();
          var _ = propose(Command.newBuilder().setDeleteAccessKey(known));
          return DeleteAccessKeyResponse.getDefaultInstance();
        });
  }

  private Outcome propose(Command.Builder command) {
    return Calls.accepted(Calls.await(log.propose(command.build())));
  }

  private static CreateAccessKeyRequest validated(CreateAccessKeyRequest request) {
    if (request.getUser().isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("an access key needs a user or a bucket");
    }
    // Ignoring a restriction that a newer client sent would give the key more rights than
    // requested.
    if (!request.getUnknownFields().asMap().isEmpty()) {
      throw ErrorCode.UNIMPLEMENTED.exception(
          "the request has a field that this node does not know");
    }
    requireShort("the user of an access key", request.getUserBytes());
    requireShort("a description", request.getDescriptionBytes());
    if (!BUCKET_PREFIX.matcher(request.getBucketPrefix()).matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a bucket prefix is the start of a bucket name: up to 63 of a-z, 0-9, '.' and '-'");
    }
    requireShort("a bucket's name", request.getBucketBytes());
    if (!request.getBucket().isEmpty() && !request.getBucketPrefix().isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an access key has a bucket or a bucket prefix, not both");
    }
    if ((request.getMayDeleteVersions() || request.getMaySetRetention())
        && (request.getBucket().isEmpty() || request.getReadOnly())) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "only a key for one bucket that is not read-only has options for versions and retention");
    }
    if (request.getLifetimeMillis() < 0 || request.getLifetimeMillis() > MAX_LIFETIME.toMillis()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an access key expires within 100 years, or never");
    }
    return request;
  }

  private static void requireShort(String what, ByteString text) {
    if (text.size() > MAX_TEXT_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          what + " has at most " + MAX_TEXT_BYTES + " bytes: got " + text.size());
    }
  }

  private AccessKey.Builder describe(AccessKeyRecord key) {
    CreateAccessKeyRequest settings = key.getSettings();
    KeyScope scope = KeyScope.of(key);
    boolean writesOneBucket = !scope.bucket().isEmpty() && !scope.isReadOnly();
    return AccessKey.newBuilder()
        .setMayDeleteVersions(writesOneBucket && scope.mayDeleteVersions())
        .setMaySetRetention(writesOneBucket && scope.maySetRetention())
        .setAccessKeyId(key.getId())
        .setUser(settings.getUser())
        .setReadOnly(settings.getReadOnly())
        .setBucketPrefix(settings.getBucketPrefix())
        .setDescription(settings.getDescription())
        .setBucket(settings.getBucket())
        .setExpiresMillis(AccessKeyTable.expiryMillis(key))
        .setLastUsedMillis(key.getLastUsedMillis())
        .setIsUnconfirmed(key.getIsUnconfirmed())
        .setCreatedMillis(key.getCreatedMillis())
        .setIsImported(SecretKeys.isImported(key))
        .setStatus(secretKeys.statusOf(key));
  }
}
