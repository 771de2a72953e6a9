package dev.trivet.api.console;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.util.concurrent.UncheckedExecutionException;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.s3.auth.Presigner;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.console.Capacity;
import dev.trivet.proto.console.ConsoleGrpc;
import dev.trivet.proto.console.GetOverviewRequest;
import dev.trivet.proto.console.LogoutRequest;
import dev.trivet.proto.console.LogoutResponse;
import dev.trivet.proto.console.Overview;
import dev.trivet.proto.console.PresignUrlRequest;
import dev.trivet.proto.console.PresignUrlResponse;
import dev.trivet.proto.console.Verdict;
import dev.trivet.state.auth.StorageAccess;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Supplier;

/** The methods that only the console needs. They may block, and run on virtual threads. */
public final class ConsoleService extends ConsoleGrpc.ConsoleImplBase {
  /** However many consoles a user has open, the other nodes are asked at most this often. */
  private static final Duration STATUS_LIFETIME = Duration.ofSeconds(1);

  private static final int MAX_CACHED_USERS = 100;

  /** By user, because both show only what the caller who loaded it may see. */
  private final LoadingCache<String, ClusterStatusResponse> statuses;

  private final LoadingCache<String, Capacity> capacities;
  private final Store store;
  private final AuthInterceptor auth;
  private final int s3Port;
  private final InstantSource clock;

  /**
   * @param s3Port 0 if this node does not serve S3
   */
  public ConsoleService(
      Supplier<ClusterStatusResponse> status,
      Store store,
      AuthInterceptor auth,
      int s3Port,
      InstantSource clock) {
    this.statuses = byUser(status);
    this.capacities = byUser(() -> CapacityTotals.of(store, auth.caller()));
    this.store = store;
    this.auth = auth;
    this.s3Port = s3Port;
    this.clock = clock;
  }

  private static <T> LoadingCache<String, T> byUser(Supplier<T> ofCaller) {
    return CacheBuilder.newBuilder()
        .maximumSize(MAX_CACHED_USERS)
        .expireAfterWrite(STATUS_LIFETIME)
        .build(CacheLoader.from(ofCaller::get));
  }

  @Override
  public void logout(LogoutRequest request, StreamObserver<LogoutResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          auth.caller().logOut();
          return LogoutResponse.getDefaultInstance();
        });
  }

  @Override
  public void getOverview(GetOverviewRequest request, StreamObserver<Overview> observer) {
    Calls.answer(observer, this::overview);
  }

  private Overview overview() {
    Overview.Builder overview = Overview.newBuilder().setIsAuthEnabled(auth.isOn());
    boolean isAdmitted = identify(overview);
    ClusterStatusResponse current = load(statuses, overview.getUser());
    Verdict verdict = current.getVerdict();
    if (isAdmitted) {
      overview
          .setStatus(current)
          .setS3Port(s3Port)
          .setCapacity(load(capacities, overview.getUser()));
    }
    if (isAdmitted || !verdict.getHasQuorum()) {
      overview.setVerdict(verdict);
    }
    return overview.build();
  }

  private static <T> T load(LoadingCache<String, T> cache, String user) {
    try {
      return cache.getUnchecked(user);
    } catch (UncheckedExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /** Adds who the caller is. Returns false if the caller has to log in. */
  private boolean identify(Overview.Builder overview) {
    Caller caller = auth.caller();
    try {
      caller.requireUser();
      try (ReadView view = store.view()) {
        StorageAccess access = caller.storage(view);
        overview
            .setUser(caller.userName(view))
            .setIsAdmin(caller.restrictedUser(view) == null)
            .setSeesAllStatus(caller.seesAllStatus(view))
            .setMayCreateVolumes(access.mayCreateVolumes())
            .setMayCreateBuckets(access.mayCreateBuckets());
      }
      return true;
    } catch (TrivetException _) {
      return false;
    }
  }

  @Override
  public void presignUrl(PresignUrlRequest request, StreamObserver<PresignUrlResponse> observer) {
    Calls.answer(
        observer,
        () ->
            PresignUrlResponse.newBuilder()
                .setUrl(
                    new Presigner(request.getAccessKeyId(), request.getSecretAccessKey())
                        .downloadUrl(
                            request.getEndpoint(),
                            request.getBucket() + "/" + request.getKey(),
                            clock.instant(),
                            Duration.ofSeconds(request.getLifetimeSeconds())))
                .build());
  }
}
