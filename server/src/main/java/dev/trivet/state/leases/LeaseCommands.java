package dev.trivet.state.leases;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrantResponse;
import dev.trivet.proto.etcd.LeaseKeepAliveRequest;
import dev.trivet.proto.etcd.LeaseKeepAliveResponse;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import dev.trivet.proto.etcd.LeaseRevokeResponse;
import dev.trivet.proto.etcd.ResponseHeader;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.ExpireLeases;
import dev.trivet.proto.log.LeaseRecord;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.OverdueLease;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.keys.KeyLimits;
import dev.trivet.state.keys.KeyWriter;
import dev.trivet.store.Table;

/**
 * Commands that grant, revoke and expire leases. When a lease expires is not decided here: the
 * leader keeps the renewal times in memory and lists overdue leases in a command. {@code
 * dev.trivet.lessor} explains why that is safe.
 */
public final class LeaseCommands {
  /** Shorter TTLs are raised to this, as in etcd with its default election timeout. */
  static final long MIN_TTL_SECONDS = 2;

  static final long MAX_TTL_SECONDS = 9_000_000_000L;

  private LeaseCommands() {}

  public static Outcome grant(EntryContext context, LeaseGrantRequest request) {
    if (request.getTTL() > MAX_TTL_SECONDS) {
      return EntryContext.reject(ErrorCode.LEASE_TTL_TOO_LARGE);
    }
    if (LeaseRows.find(context.rows(), request.getID()) != null) {
      return EntryContext.reject(ErrorCode.LEASE_EXISTS);
    }
    long ttl = Math.max(MIN_TTL_SECONDS, request.getTTL());
    write(
        context,
        LeaseRecord.newBuilder()
            .setId(request.getID())
            .setTtlSeconds(ttl)
            .setGrant(context.next(Counter.LEASE_GRANTS))
            .build());
    return Outcome.newBuilder()
        .setLeaseGrant(
            LeaseGrantResponse.newBuilder()
                .setHeader(header(context))
                .setID(request.getID())
                .setTTL(ttl))
        .build();
  }

  public static Outcome revoke(EntryContext context, LeaseRevokeRequest request) {
    LeaseRecord lease = LeaseRows.find(context.rows(), request.getID());
    if (lease == null) {
      return EntryContext.reject(ErrorCode.LEASE_NOT_FOUND);
    }
    end(context, lease);
    return Outcome.newBuilder()
        .setLeaseRevoke(LeaseRevokeResponse.newBuilder().setHeader(header(context)))
        .build();
  }

  /**
   * Applies a renewal that an earlier version wrote to the log. It no longer changes anything. An
   * unknown lease gets a TTL of 0, which is not an error.
   */
  public static Outcome renew(EntryContext context, LeaseKeepAliveRequest request) {
    LeaseKeepAliveResponse.Builder response =
        LeaseKeepAliveResponse.newBuilder().setHeader(header(context)).setID(request.getID());
    LeaseRecord lease = LeaseRows.find(context.rows(), request.getID());
    if (lease != null) {
      response.setTTL(lease.getTtlSeconds());
    }
    return Outcome.newBuilder().setLeaseRenew(response).build();
  }

  /**
   * Expires the leases that the leader of a term listed, if they still have the grant that it saw.
   *
   * <p>An entry has the term of the leader that created it. If the command's term differs, a
   * deposed leader made the decision, and its successor may have acknowledged renewals since.
   * Unlike for sessions, there is no need to check that this term has taken leadership: its leader
   * counts from when it first read the leases. That was after its election, and so after every
   * renewal that an earlier leader acknowledged.
   */
  public static Outcome expireLeases(EntryContext context, ExpireLeases command) {
    long term = context.position().term();
    if (command.getTerm() != term) {
      return EntryContext.reject(
          ErrorCode.NOT_LEADER,
          "term %d judged, the entry is of term %d".formatted(command.getTerm(), term));
    }
    long weight = 0;
    for (OverdueLease overdue : command.getLeasesList()) {
      LeaseRecord lease = LeaseRows.find(context.rows(), overdue.getId());
      if (lease != null && lease.getGrant() == overdue.getGrant()) {
        weight += lease.getKeyWeight();
        if (weight > KeyLimits.MAX_WEIGHT && weight > lease.getKeyWeight()) {
          // The leader lists the others again.
          break;
        }
        end(context, lease);
      }
    }
    return done();
  }

  /** Deletes the lease and all its keys in one revision. */
  private static void end(EntryContext context, LeaseRecord lease) {
    KeyWriter writer = new KeyWriter(context);
    LeaseRows.eachKey(context.rows(), lease.getId(), writer::delete);
    writer.finish();
    context.rows().delete(Table.LEASE, LeaseRows.rowKey(lease.getId()));
    context.tell(new Change.LeaseEnded(lease.getId()));
  }

  static void write(EntryContext context, LeaseRecord lease) {
    context.rows().put(Table.LEASE, LeaseRows.rowKey(lease.getId()), lease.toByteArray());
    context.tell(new Change.LeaseGranted(lease.getId(), lease.getGrant(), lease.getTtlSeconds()));
  }

  private static ResponseHeader header(EntryContext context) {
    return ResponseHeader.newBuilder().setRevision(context.get(Counter.REVISION)).build();
  }

  private static Outcome done() {
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }
}
