package dev.trivet.state.entry;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.trivet.errors.ErrorCode;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;

/** The state's internal counters. Each is a row of the meta table. */
public enum Counter {
  /** The key space's revision; a fresh store has 1, one that is being restored 0. */
  REVISION("revision", 1),
  /** Revisions below this one are gone. */
  COMPACTED_REVISION("compacted", 0),
  /** The last number given to an object version, an upload or an event. */
  OBJECT_VERSION("object-version", 0),
  /** The last assigned webhook id. From feature level 7 on. */
  WEBHOOK_ID("webhook-id", 0),
  /** The last assigned volume id. */
  VOLUME_ID("volume-id", 0),
  /** How many volumes there are. */
  VOLUME_COUNT("volume-count", 0),
  /** How many sessions read snapshots of volumes. */
  SNAPSHOT_SESSIONS("snapshot-sessions", 0),
  /** The latest entry time seen, milliseconds since the epoch. */
  LOG_TIME("log-time", 0),
  /** The last term that took leadership: only this term may expire leases and sessions. */
  LEADERSHIP_TERM("leadership-term", 0),
  /** How many leases were ever granted. */
  LEASE_GRANTS("lease-grants", 0),
  /** The snapshot that is being restored, or was; 0 for none. While it is, the revision is 0. */
  RESTORED_SNAPSHOT("restored-snapshot", 0),
  /** The last id given to the restore of a backup. */
  RESTORE_JOB("restore-job", 0),
  /** 1 while the cluster is a standby. From feature level 7 on. */
  STANDBY("standby", 0),
  /** How many members have a NOSPACE alarm. */
  SPACE_ALARMS("space-alarms", 0),
  /** How many members have a CORRUPT alarm. */
  CORRUPT_ALARMS("corrupt-alarms", 0),
  /** 1 while authentication is enabled. */
  AUTH_ENABLED("auth-enabled", 0),
  /** Counts the changes of users, roles and permissions, as etcd does. */
  AUTH_REVISION("auth-revision", 1),
  /** How many users, roles and tokens there are. */
  AUTH_USERS("auth-users", 0),
  AUTH_ROLES("auth-roles", 0),
  AUTH_TOKENS("auth-tokens", 0),
  /** The last assigned token id. */
  AUTH_TOKEN_ID("auth-token-id", 0),
  /** The log time of the last command that may have locked a mount out. From level 7. */
  ACCESS_CHANGED_MILLIS("access-changed", 0),
  /** How many clients' requests are remembered. */
  REQUEST_CLIENTS("request-clients", 0),
  /** The cluster's feature level. */
  FEATURE_LEVEL("feature-level", 0),
  /** 1 while every user may use every volume and bucket. */
  STORAGE_OPEN("storage-open", 0),
  /** How long a removed volume stays in the trash. */
  TRASH_RETENTION_MILLIS("trash-retention", 24 * 3_600_000L),
  /** How long a member may be unreachable before others take its place; 0 for ever. */
  HEAL_AFTER_MILLIS("heal-after", 30 * 60_000L),
  /** How fast each member may receive partitions; 0 for no limit. */
  MOVE_BYTES_PER_SECOND("move-bandwidth", 32L << 20),
  /** How many volumes are in the trash. */
  TRASH_COUNT("trash-count", 0),
  /** The volume id at which the next step of the sweep starts. From feature level 7 on. */
  SWEEP_TURN("sweep-turn", 0),
  /** The last epoch given to a journal. */
  JOURNAL_EPOCH("journal-epoch", 0),
  /** The log index at which all journals were last sealed. */
  JOURNALS_SEALED_INDEX("journals-sealed-index", 0),
  /** No journal is opened before this log time. */
  JOURNALS_PAUSED_UNTIL("journals-paused-until", 0);

  @SuppressWarnings(
      "ImmutableEnumChecker") // Filled once, in the constructor, and never handed out to be
  // written.
  private final byte[] key;

  private final long initial;

  Counter(String name, long initial) {
    this.key = name.getBytes(US_ASCII);
    this.initial = initial;
  }

  /** The counter's value in a view or batch. */
  public long in(Rows rows) {
    byte[] row = rows.get(Table.META, key);
    return row == null ? initial : ByteBuffer.wrap(row).getLong();
  }

  /**
   * The key space's revision, for code that reads or writes keys.
   *
   * @throws dev.trivet.errors.TrivetException RESTORING while it has none
   */
  public static long readableRevision(Rows rows) {
    long revision = REVISION.in(rows);
    if (revision == 0) {
      throw ErrorCode.RESTORING.exception();
    }
    return revision;
  }

  byte[] key() {
    return key;
  }
}
