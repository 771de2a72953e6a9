package dev.trivet.api.metrics;

import java.util.Locale;

/** The groups of requests that the {@code api} label tells apart. */
public enum Api {
  KV,
  WATCH,
  LEASE,
  /** Locks and elections. */
  LOCK,
  BLOB,
  VOLUME,
  S3,
  /** Everything else: members, users, settings and status. */
  ADMIN;

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  static Api ofService(String service) {
    return switch (service) {
      case "etcdserverpb.KV" -> KV;
      case "etcdserverpb.Watch" -> WATCH;
      case "etcdserverpb.Lease" -> LEASE;
      case "v3lockpb.Lock", "v3electionpb.Election" -> LOCK;
      case "trivet.v1.Blobs", "trivet.v1.Objects", "trivet.transfers.v1.Transfers" -> BLOB;
      case "trivet.v1.Volumes",
          "trivet.sharing.v1.SharedMounts",
          "trivet.sessions.v1.MountSessions" ->
          VOLUME;
      default -> ADMIN;
    };
  }
}
