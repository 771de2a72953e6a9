package dev.trivet.api.auth;

import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.GetRoleRequest;
import dev.trivet.proto.api.StorageAccessGrpc;
import dev.trivet.proto.api.StorageAccessResponse;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.RoleRecord;
import dev.trivet.proto.log.RoleStoragePermission;
import dev.trivet.proto.log.StoragePermission;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.auth.AuthQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.util.regex.Pattern;

/** Trivet's service StorageAccess: the permissions of roles for volumes and buckets. */
public final class StorageAccessService extends StorageAccessGrpc.StorageAccessImplBase {
  private static final Pattern BUCKET_START = Pattern.compile("[a-z0-9.-]*");
  private static final Pattern VOLUME_START = Pattern.compile("[\\w.-]*");

  private final CommandLog log;
  private final Store store;
  private final AuthInterceptor authInterceptor;

  public StorageAccessService(CommandLog log, Store store, AuthInterceptor authInterceptor) {
    this.log = log;
    this.store = store;
    this.authInterceptor = authInterceptor;
  }

  @Override
  public void grant(RoleStoragePermission request, StreamObserver<StorageAccessResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          requireMatchable(request.getPermission());
          return commit(Command.newBuilder().setGrantStorage(request));
        });
  }

  private static void requireMatchable(StoragePermission permission) {
    boolean isBucket = permission.getKind() == StoragePermission.Kind.BUCKET;
    if (!(isBucket ? BUCKET_START : VOLUME_START).matcher(permission.getName()).matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "this permission would match nothing: a name has only %s; to match all that begin alike, grant a prefix without '*'"
              .formatted(isBucket ? "a-z, 0-9, '.' and '-'" : "letters, digits, '_', '.' and '-'"));
    }
  }

  @Override
  public void revoke(
      RoleStoragePermission request, StreamObserver<StorageAccessResponse> observer) {
    Calls.answer(observer, () -> commit(Command.newBuilder().setRevokeStorage(request)));
  }

  @Override
  public void getRole(GetRoleRequest request, StreamObserver<RoleRecord> observer) {
    Caller caller = authInterceptor.caller();
    Calls.answer(
        observer,
        () -> {
          Calls.awaitBarrier(log.readBarrier());
          try (ReadView view = store.view()) {
            caller.requireRootOrRole(view, request.getRole());
            return AuthQueries.role(view, request.getRole());
          }
        });
  }

  private StorageAccessResponse commit(Command.Builder command) {
    var _ = Calls.accepted(Calls.await(log.propose(command.build())));
    return StorageAccessResponse.getDefaultInstance();
  }
}
