package dev.trivet.api.blobs;

import com.google.protobuf.ByteString;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.space.SpaceGate;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.Principal;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Leadership;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.auth.BucketAccess;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;

/**
 * Buckets and objects for the gRPC and S3 APIs. Thread-safe.
 *
 * <p>Methods here and in the classes that they return may block, so call them on virtual threads.
 * All report errors as {@link TrivetException}.
 */
public final class ObjectStore {
  private final CommandLog log;
  private final Store store;
  private final ExtentStorage extents;
  private final SpaceMonitor space;
  private final InstantSource clock;
  private final Supplier<AccessRules> rules;
  private final BucketPolicies policies = new BucketPolicies();

  /**
   * @param log does not sign commands
   */
  public ObjectStore(
      CommandLog log,
      Store store,
      ExtentStorage extents,
      SpaceMonitor space,
      InstantSource clock,
      Supplier<AccessRules> rules) {
    this.log = log;
    this.store = store;
    this.extents = extents;
    this.space = space;
    this.clock = clock;
    this.rules = rules;
  }

  /** A view that includes every write acknowledged before this call. Close it before streaming. */
  public ReadView view() {
    Calls.awaitBarrier(log.readBarrier());
    return store.view();
  }

  /** What a requester may do in these rows. */
  public BucketAccess access(Rows rows, Requester requester) {
    return new BucketAccess(rules.get(), rows, requester.principal(), requester.grants());
  }

  /** Authorized queries, valid as long as the rows are. */
  public ObjectReader reader(Rows rows, Requester requester) {
    return new ObjectReader(rows, access(rows, requester), extents);
  }

  /** Commands in the requester's name. Apply authorizes them. */
  public ObjectWriter writer(Requester requester) {
    return new ObjectWriter(this, new SpaceGate(log, store, space), requester, _ -> {});
  }

  /** Commands through a log that signs them for the current gRPC call. */
  public ObjectWriter writer(CommandLog signing, AuthInterceptor auth) {
    return new ObjectWriter(
        this,
        gate(signing),
        Requester.user(""),
        command -> requireNoDeny(signing, auth.caller(), command));
  }

  public BucketPolicies policies() {
    return policies;
  }

  /**
   * Throws PERMISSION_DENIED if the bucket's policy denies an action to the caller of a gRPC call.
   * An Allow grants nothing outside the S3 API.
   */
  public void requireNoDeny(Rows rows, Caller caller, AccessRequest action) {
    requireNoDeny(rows, caller, List.of(action));
  }

  private void requireNoDeny(Rows rows, Caller caller, List<AccessRequest> actions) {
    Principal principal = caller.storage(rows).caller();
    BucketAccess access = access(rows, new Requester(principal, List.of()));
    actions.forEach(action -> policies.requireNoDeny(rows, principal.getUser(), access, action));
  }

  /** The same for a command that is about to be proposed. */
  void requireNoDeny(CommandLog signing, Caller caller, ObjectCommand command) {
    // The leader has applied every acknowledged policy, so its writes need no barrier.
    Leadership leadership = signing.leadership();
    boolean isCurrent;
    try (ReadView view = store.view()) {
      isCurrent = leadership.isSelf() && Counter.LEADERSHIP_TERM.in(view) == leadership.term();
    }
    if (!isCurrent) {
      Calls.awaitBarrier(signing.readBarrier());
    }
    try (ReadView view = store.view()) {
      requireNoDeny(view, caller, PolicyActions.of(view, command));
    }
  }

  /** A bucket that the caller may see. Its owner and root also learn who has access. */
  public BucketRecord describe(Rows rows, Caller caller, String name) {
    BucketAccess access = access(rows, new Requester(caller.storage(rows).caller(), List.of()));
    BucketRecord bucket = ObjectQueries.requireBucket(rows, name);
    if (!caller.storage(rows).maySee(bucket)) {
      access.requireRead(bucket);
    }
    return access.mayAdminister(bucket)
        ? bucket.toBuilder().addAllUsers(BucketUsers.of(this, rows, bucket)).build()
        : bucket;
  }

  /** Queries for the caller of a gRPC call, unless the bucket's policy denies it this action. */
  ObjectReader reader(Rows rows, Caller caller, AccessRequest action) {
    requireNoDeny(rows, caller, action);
    return reader(rows, caller);
  }

  SpaceGate gate(CommandLog signing) {
    return new SpaceGate(signing, store, space);
  }

  /** Queries for the caller of a gRPC call. */
  public ObjectReader reader(Rows rows, Caller caller) {
    return reader(rows, new Requester(caller.storage(rows).caller(), List.of()));
  }

  /**
   * Starts receiving an object's bytes. The MD5 is always computed.
   *
   * @param checksum an additional checksum to compute, or NONE
   * @param withSha256 also compute the SHA-256, and store it in the manifest
   * @throws TrivetException NO_SPACE
   */
  public ContentUpload receiveObject(Checksum.Algorithm checksum, boolean withSha256) {
    return receive(new ContentDigests(true, withSha256, checksum), true);
  }

  /** The same for a part, which needs the checksum algorithm of its upload if that has one. */
  public ContentUpload receivePart(Checksum.Algorithm checksum, boolean withSha256) {
    return receive(new ContentDigests(true, withSha256, checksum), false);
  }

  /** Computes the MD5 and an additional checksum, or NONE, of bytes that are not to be stored. */
  public static Content digests(ByteString bytes, Checksum.Algorithm checksum) {
    ContentDigests digests = new ContentDigests(true, false, checksum);
    digests.update(bytes);
    return digests.finish();
  }

  ContentUpload receive(ContentDigests digests, boolean mayInline) {
    space.refresh();
    return new ContentUpload(extents, space, this::now, digests, mayInline);
  }

  /** The log's time as far as this node knows it. */
  long now() {
    try (ReadView view = store.view()) {
      return now(view);
    }
  }

  /** The same from an open view. */
  public long now(Rows rows) {
    return Math.max(Counter.LOG_TIME.in(rows), clock.millis());
  }
}
