package dev.trivet.api.blobs;

import com.google.protobuf.ByteString;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.space.SpaceGate;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.Content;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.auth.BucketAccess;
import dev.trivet.state.entry.Counter;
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
    return new BucketAccess(rules.get(), rows, requester.asker(), requester.grants());
  }

  /** Authorized queries, valid as long as the rows are. */
  public ObjectReader reader(Rows rows, Requester requester) {
    return new ObjectReader(rows, access(rows, requester), extents);
  }

  /** Commands in the requester's name. Apply authorizes them. */
  public ObjectWriter writer(Requester requester) {
    return new ObjectWriter(this, new SpaceGate(log, store, space), requester);
  }

  /** Commands through a log that signs them for the current gRPC call. */
  public ObjectWriter writer(CommandLog signing) {
    return new ObjectWriter(this, gate(signing), Requester.user(""));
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
      return Math.max(Counter.LOG_TIME.in(view), clock.millis());
    }
  }
}
