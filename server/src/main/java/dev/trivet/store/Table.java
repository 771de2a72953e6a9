package dev.trivet.store;

/**
 * Every table of a node. The identifier is part of the state hash and the name is the column
 * family's: neither is ever changed or used again.
 *
 * <p>Tables with an identifier of 50 or more must not be written below feature level 2. They are
 * created by their first write, so that an older release can open the store until then.
 */
public enum Table {
  /** The state's counters and markers: revision, compacted revision, log time. */
  META(1, "meta", Kind.REPLICATED),
  /** Key to its newest value: one lookup for a latest read. */
  CURRENT(2, "current", Kind.REPLICATED),
  /**
   * Key and revision to a deletion or a version: the starting points for reading a key's history.
   */
  HISTORY(3, "history", Kind.PAST),
  /** Revision, sub-revision and what changed to key: watch catch-up and compaction walk it. */
  REVISIONS(4, "revisions", Kind.PAST),
  /** Lease id to lease. */
  LEASE(5, "lease", Kind.REPLICATED),
  /** Lease id and key: the keys attached to a lease. */
  LEASE_KEY(6, "lease-key", Kind.REPLICATED),
  /** The expiry index of leases and sessions: due time and id, earliest first. */
  DUE(7, "due", Kind.REPLICATED),
  /** Revision and key to the version that a put made. */
  VERSION(8, "version", Kind.PAST),
  BUCKET(10, "bucket", Kind.REPLICATED),
  /** Bucket and key to manifest. */
  OBJECT(11, "object", Kind.REPLICATED),
  /** Object version to the bytes of an inline blob. */
  INLINE(12, "inline", Kind.REPLICATED_LARGE),
  /** Extent id to size and reference count. */
  EXTENT(13, "extent", Kind.REPLICATED),
  /** Time and extent id of extents whose last reference is gone. */
  GARBAGE(14, "garbage", Kind.REPLICATED),
  /** Bucket, key and version to the manifest of a noncurrent version or a delete marker. */
  OBJECT_VERSION(50, "object-version", Kind.REPLICATED),
  /** Bucket and key to the number of its null version, if that is in OBJECT_VERSION. */
  NULL_VERSION(51, "null-version", Kind.REPLICATED),
  /** Bucket, key and id to a multipart upload in progress. */
  UPLOAD(52, "upload", Kind.REPLICATED),
  /** The parts of uploads, and of the objects that they became. */
  PART(53, "part", Kind.REPLICATED),
  /** Uploads whose parts are to be freed in steps. */
  PART_SWEEP(54, "part-sweep", Kind.REPLICATED),
  /** Kind and bucket to a configuration such as lifecycle rules or a policy. */
  BUCKET_CONFIG(55, "bucket-config", Kind.REPLICATED),
  /** Name to webhook. From feature level 7 on. */
  WEBHOOK(126, "webhook", Kind.REPLICATED),
  /** Webhook id and position to an undelivered bucket event. From feature level 7 on. */
  EVENT_QUEUE(127, "event-queue", Kind.REPLICATED),

  /** Volume id to volume. */
  VOLUME(20, "volume", Kind.REPLICATED),
  /** Volume name to volume id. */
  VOLUME_NAME(21, "volume-name", Kind.REPLICATED),
  /** Volume and inode number to attributes. */
  INODE(22, "inode", Kind.REPLICATED),
  /** Volume, directory inode and name to inode number. */
  DENTRY(23, "dentry", Kind.REPLICATED),
  /** Volume, inode and offset to slice. From feature level 7 on, small blobs have one too. */
  SLICE(24, "slice", Kind.REPLICATED_LARGE),
  /** Volume and inode that has no link any more but is held open. */
  ORPHAN(25, "orphan", Kind.REPLICATED),
  SESSION(26, "session", Kind.REPLICATED),
  /**
   * Whether it is closed, volume id and perhaps session id, to a journal. From feature level 4 on.
   */
  JOURNAL(110, "journal", Kind.REPLICATED),
  /** Id of a shared volume to its mounts. */
  VOLUME_MOUNTS(100, "volume-mounts", Kind.REPLICATED),
  /** Volume and position to a change that not every mount has acknowledged. */
  VOLUME_CHANGE(101, "volume-change", Kind.REPLICATED),
  /** Volume, session and inode to the ranges that a mount has locked. */
  FILE_LOCK(102, "file-lock", Kind.REPLICATED),
  /** The inodes that the mounts of shared volumes own. From feature level 7 on. */
  DELEGATION(103, "delegation", Kind.REPLICATED),
  /** Session id to its last numbered mutation and the response. */
  SESSION_ANSWER(27, "session-answer", Kind.REPLICATED),
  /** Volume data to remove in steps: volume, kind and number to the position at which to resume. */
  SWEEP(28, "sweep", Kind.REPLICATED),
  /** Volume and generation to a snapshot of the volume. */
  VOLUME_SNAPSHOT(70, "volume-snapshot", Kind.REPLICATED),
  /** Volume, table, key and generation to the value that a file's row had at a snapshot. */
  SAVED_ROW(71, "saved-row", Kind.REPLICATED_LARGE),
  /** Indexes over slices and saved rows. From feature level 7 on. */
  SPACE_INDEX(121, "space-index", Kind.REPLICATED),
  /** The layout, its partitions, and zone labels. From feature level 6 on. */
  LAYOUT(120, "layout", Kind.REPLICATED),
  /** Member id to a member reservation. */
  PLACE(29, "place", Kind.REPLICATED),
  /**
   * Deduplication: the clients that number their requests, their expiry and their last responses.
   */
  REQUEST(30, "request", Kind.REPLICATED),
  /** Backups in progress, and the result of the last one. */
  BACKUP(80, "backup", Kind.REPLICATED),
  /** Restores in progress, and the ids that they have assigned. */
  RESTORE(81, "restore", Kind.REPLICATED),
  /** The chunks that a standby holds, and the rows of its next update. From feature level 7 on. */
  STANDBY(111, "standby", Kind.REPLICATED),
  /** What the agent on each server of a swarm has reported. From feature level 8 on. */
  SERVER_REPORT(99, "server-report", Kind.REPLICATED),
  /** User name to password and roles. */
  AUTH_USER(34, "auth-user", Kind.REPLICATED),
  /** Role name to permissions. */
  AUTH_ROLE(35, "auth-role", Kind.REPLICATED),
  /** Access key id to its user, restrictions and salt. */
  ACCESS_KEY(60, "access-key", Kind.REPLICATED),
  /** Token id to user and expiry. */
  AUTH_TOKEN(36, "auth-token", Kind.REPLICATED),

  /** Volume, inode and name to the value of an extended attribute. */
  XATTR(62, "xattr", Kind.REPLICATED),
  /**
   * Node-local: the applied index and state hash, written by the store itself, and values that can
   * be derived from other tables but would be slow to compute.
   */
  LOCAL(40, "local", Kind.NODE_LOCAL),
  /** Node-local: extents that the state refers to and this node does not hold. */
  MISSING(41, "missing", Kind.NODE_LOCAL);

  enum Kind {
    REPLICATED,
    /** Values may be large, and are stored in blob files outside the sorted tables. */
    REPLICATED_LARGE,
    /**
     * Past versions and their index. The state hash covered them while they were current but no
     * longer does, so they can be removed without being read.
     */
    PAST,
    /** Differs from node to node, outside the state hash, dropped when a snapshot is installed. */
    NODE_LOCAL
  }

  private static final int FIRST_CREATED_ON_WRITE = 50;

  private final int id;
  private final String familyName;
  private final Kind kind;

  Table(int id, String familyName, Kind kind) {
    this.id = id;
    this.familyName = familyName;
    this.kind = kind;
  }

  int id() {
    return id;
  }

  /** The table's name on disk. */
  public String familyName() {
    return familyName;
  }

  /** Whether its rows are part of the state hash. */
  boolean isHashed() {
    return kind == Kind.REPLICATED || kind == Kind.REPLICATED_LARGE;
  }

  boolean isCreatedOnWrite() {
    return id >= FIRST_CREATED_ON_WRITE;
  }

  boolean isLocal() {
    return kind == Kind.NODE_LOCAL;
  }

  boolean isPast() {
    return kind == Kind.PAST;
  }

  boolean hasLargeValues() {
    return kind == Kind.REPLICATED_LARGE;
  }
}
