package dev.trivet.state.volumes;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.FileLimits;
import dev.trivet.posix.Modes;
import dev.trivet.posix.NameRules;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.InodeRecordOrBuilder;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.layers.FileRows;
import dev.trivet.state.volumes.layers.StepBudget;
import dev.trivet.state.volumes.sharing.ChangeRecorder;
import dev.trivet.state.volumes.sharing.Orphans;
import dev.trivet.state.volumes.slices.DeferredRanges;
import dev.trivet.state.volumes.slices.QuotaEstimate;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import dev.trivet.xattr.Xattrs;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One volume while one command is applied: its row and the inodes that were touched, which are
 * written by {@link #finish}; directory entries, slices and orphans go to the rows at once.
 *
 * <p>Invariant: two callers that ask for the same inode change the same record, so a rename within
 * one directory or over a hard link needs no care.
 */
final class VolumeWriter implements NameRules.Tree {
  /** How far admitted operations may exceed the quota: more than a mount can have buffered. */
  static final long OVERDRAFT_BYTES = 128 << 20;

  private final EntryContext context;
  private final VolumeRecord.Builder volume;
  private final FileRows rows;
  private final Map<Long, InodeRecord.Builder> inodes = new TreeMap<>();
  private final Map<Long, DeferredRanges> deferred = new TreeMap<>();
  private final StepBudget budget;
  private final QuotaEstimate quota;
  private boolean isBounded;
  private int ancestors;
  private long sessionId;

  /** Null unless other mounts may be using the volume. */
  private @Nullable ChangeRecorder sharing;

  /** The same, but also null during an operation that they need not be notified of. */
  private @Nullable ChangeRecorder recorder;

  private long nowNanos;
  private boolean isAdmitted;

  /** For work on whole files. */
  VolumeWriter(EntryContext context, VolumeRecord volume) {
    this(context, volume, FileRows.of(context, volume), StepBudget.unlimited());
  }

  private VolumeWriter(
      EntryContext context, VolumeRecord volume, FileRows rows, StepBudget budget) {
    this.context = context;
    this.volume = volume.toBuilder();
    this.rows = rows;
    this.budget = budget;
    this.nowNanos = context.timeMillis() * 1_000_000;
    this.quota =
        new QuotaEstimate(exceedsQuota(countedBytes()) ? 0 : Math.max(0, volume.getUsedBytes()));
  }

  /**
   * For work on slices and directories, which is bounded from feature level 3 on. For an unfinished
   * clone, see {@link FileRows#bounded}.
   */
  static VolumeWriter bounded(EntryContext context, VolumeRecord volume, StepBudget budget) {
    if (!DeferredWork.isEnabled(context.rows())) {
      return new VolumeWriter(context, volume);
    }

    VolumeWriter writer =
        new VolumeWriter(context, volume, FileRows.bounded(context, volume), budget);
    writer.isBounded = true;
    return writer;
  }

  StepBudget budget() {
    return budget;
  }

  QuotaEstimate quota() {
    return quota;
  }

  /** A file's deferred ranges. {@link #finish} stores them in its inode. */
  DeferredRanges deferred(InodeRecord.Builder inode) {
    return deferred.computeIfAbsent(
        inode.getAttributes().getInode(), _ -> DeferredRanges.of(inode));
  }

  /** After {@link #finish}: the inodes that the command has used and that have deferred work. */
  List<Long> unfinished() {
    return inodes.values().stream()
        .filter(DeferredRanges::existIn)
        .map(inode -> inode.getAttributes().getInode())
        .toList();
  }

  EntryContext context() {
    return context;
  }

  /** Inodes, entries, slices and attributes must go through these, for snapshots and clones. */
  FileRows rows() {
    return rows;
  }

  long id() {
    return volume.getId();
  }

  /** Sets the session that the command came from. */
  void actFor(long sessionId, @Nullable ChangeRecorder recorder) {
    this.sessionId = sessionId;
    this.sharing = recorder;
  }

  @Nullable ChangeRecorder sharing() {
    return sharing;
  }

  /** The attributes of the inodes that the command has used and that still exist. */
  List<Attributes> touched() {
    return inodes.values().stream().map(InodeRecord.Builder::getAttributes).toList();
  }

  long nowNanos() {
    return nowNanos;
  }

  /** Sets the time and the quota rule for the next operation. */
  void begin(Operation operation) {
    long timeNanos = operation.getTimeNanos();
    nowNanos = timeNanos == 0 ? context.timeMillis() * 1_000_000 : timeNanos;
    isAdmitted = operation.getIsAdmitted();
    if (sharing != null) {
      sharing.begin(operation);
      recorder = sharing.isDelegated() ? null : sharing;
    }
  }

  /** A number that no inode and no content has had. */
  long nextNumber() {
    return takeNumbers(1);
  }

  long takeNumbers(int count) {
    long first = volume.getNextInode();
    volume.setNextInode(first + count);
    return first;
  }

  /** Replaces the reserved range of inode numbers; returns the first one. */
  long reserve(int count) {
    long first = takeNumbers(count);
    volume.setReservedInodesStart(first).setReservedInodesEnd(first + count);
    return first;
  }

  /** Uses up a reserved number and all lower ones, so that no number is used twice. */
  long takeReserved(long number) {
    if (number < volume.getReservedInodesStart() || number >= volume.getReservedInodesEnd()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "inode number " + Long.toUnsignedString(number) + " is not reserved, or already used");
    }
    volume.setReservedInodesStart(number + 1);
    return number;
  }

  /** Null when there is none. */
  InodeRecord.@Nullable Builder find(long number) {
    if (sharing != null) {
      sharing.use(number);
    }
    InodeRecord.Builder known = inodes.get(number);
    if (known != null) {
      return known;
    }
    InodeRecord stored = VolumeQueries.inode(rows, id(), number);
    if (stored == null) {
      return null;
    }
    InodeRecord.Builder loaded = stored.toBuilder();
    inodes.put(number, loaded);
    return loaded;
  }

  /** As {@link #find}, but the inode does not count as used. */
  @Nullable InodeRecordOrBuilder peek(long number) {
    return inodes.containsKey(number)
        ? inodes.get(number)
        : VolumeQueries.inode(rows, id(), number);
  }

  InodeRecord.Builder inode(long number) {
    InodeRecord.Builder found = find(number);
    if (found == null) {
      throw ErrorCode.NO_ENTRY.exception("inode " + Long.toUnsignedString(number) + " is gone");
    }
    return found;
  }

  /** The parent of a directory on the way to the root. */
  @Override
  public long parent(long directory) {
    if (isBounded) {
      FileLimits.requireAncestors(++ancestors);
    }

    // Below level 3, the feed of a shared volume lists every ancestor as changed.
    boolean isKept = inodes.containsKey(directory) || (recorder != null && !isBounded);
    InodeRecord stored = isKept ? null : VolumeQueries.inode(rows, id(), directory);
    return stored == null ? inode(directory).getParent() : stored.getParent();
  }

  InodeRecord.Builder directory(long number) {
    InodeRecord.Builder found = inode(number);
    if (!Modes.isDirectory(found.getAttributes())) {
      throw ErrorCode.NOT_A_DIRECTORY.exception();
    }
    return found;
  }

  void add(InodeRecord.Builder inode) {
    inodes.put(inode.getAttributes().getInode(), inode);
    volume.setInodeCount(volume.getInodeCount() + 1);
    requireQuota();
  }

  /** Removes an inode that no name leads to; its slices go later, their bytes are free at once. */
  void remove(InodeRecord.Builder inode) {
    long number = inode.getAttributes().getInode();
    dropContent(inode);
    if (inode.getAttributes().getXattrBytes() != 0) {
      setXattrs(inode, Xattrs.NONE);
    }
    inodes.remove(number);
    if (recorder != null) {
      recorder.removed(number);
    }
    rows.delete(Table.INODE, VolumeRows.pair(id(), number));
    volume.setInodeCount(volume.getInodeCount() - 1);
  }

  /**
   * Removes an inode of a snapshot if it had no name there. Only the mount of that time held it
   * open, so a clone or a rollback must not keep it.
   *
   * @return whether it had no name
   */
  boolean removeIfUnlinked(InodeRecord atSnapshot) {
    if (atSnapshot.getAttributes().getLinks() != 0) {
      return false;
    }
    InodeRecord.Builder inode = find(atSnapshot.getAttributes().getInode());
    if (inode != null) {
      remove(inode);
    }
    return true;
  }

  private void dropContent(InodeRecord.Builder inode) {
    deferred.remove(inode.getAttributes().getInode());
    inode.clearDiscardedRanges().clearReservedRanges();
    long stored = inode.getAttributes().getStoredBytes();
    if (stored == 0) {
      return;
    }
    VolumeGarbageCollector.content(
        context, id(), contentOf(inode), volume.getSnapshots().getGeneration());
    inode.getAttributesBuilder().setStoredBytes(0);
    volume.setUsedBytes(volume.getUsedBytes() - stored);
    countChange(stored);
  }

  /** All bytes at once, whatever the file holds: new ones get a number of their own. */
  void truncateToNothing(InodeRecord.Builder inode) {
    boolean hasRows = inode.getAttributes().getStoredBytes() != 0;
    dropContent(inode);
    if (hasRows) {
      inode.setContent(nextNumber());
    }
  }

  /** An inode without a name stays until its mount releases it. */
  void keepOpen(InodeRecord.Builder inode) {
    Orphans.setHolders(context, id(), inode.getAttributes().getInode(), List.of(sessionId));
  }

  /** A file has lost its last name. It is removed unless a mount may have it open. */
  void unlinked(InodeRecord.Builder inode, boolean isKeptOpen) {
    long number = inode.getAttributes().getInode();
    if (recorder != null) {
      Orphans.setHolders(context, id(), number, recorder.orphaned(number));
    } else if (isKeptOpen) {
      keepOpen(inode);
    } else {
      remove(inode);
    }
  }

  /** Releases an inode without a name, if the session holds it. The last holder removes it. */
  void release(long number) {
    if (Orphans.release(context, id(), number, sessionId)) {
      remove(inode(number));
    }
  }

  /** Reverses {@link #keepOpen}; false unless the session alone holds the inode. */
  boolean stopKeepingOpen(long number) {
    return Orphans.holders(context, id(), number).equals(List.of(sessionId))
        && Orphans.release(context, id(), number, sessionId);
  }

  void addStored(InodeRecord.Builder inode, long bytes) {
    Attributes.Builder attributes = inode.getAttributesBuilder();
    attributes.setStoredBytes(attributes.getStoredBytes() + bytes);
    volume.setUsedBytes(volume.getUsedBytes() + bytes);
    countChange(Math.abs(bytes));
  }

  private void countChange(long bytes) {
    if (FeatureLevel.in(context.rows()) >= FeatureLevel.EXTENDED_STORAGE) {
      volume.setChangedBytes(volume.getChangedBytes() + bytes);
    }
  }

  /** Replaces all extended attributes of an inode. The caller checks the quota. */
  void setXattrs(InodeRecord.Builder inode, Xattrs xattrs) {
    Attributes.Builder attributes = inode.getAttributesBuilder();
    byte[] row = VolumeRows.pair(id(), attributes.getInode());
    if (xattrs.isEmpty()) {
      rows.delete(Table.XATTR, row);
    } else {
      rows.put(Table.XATTR, row, xattrs.toMessage().toByteArray());
    }
    volume.setUsedBytes(volume.getUsedBytes() + xattrs.sizeBytes() - attributes.getXattrBytes());
    attributes.setXattrBytes(xattrs.sizeBytes());
  }

  long usedBytes() {
    return volume.getUsedBytes();
  }

  /** Call after any change that needs more space. */
  void requireQuota() {
    long counted = Math.max(0, countedBytes() + quota.pendingBytes());
    if (exceedsQuota(isAdmitted ? Math.max(0, counted - OVERDRAFT_BYTES) : counted)) {
      throw ErrorCode.QUOTA_EXCEEDED.exception(
          "volume "
              + volume.getName()
              + " would use "
              + counted
              + " bytes, its quota is "
              + Long.toUnsignedString(volume.getQuotaBytes()));
    }
  }

  private long countedBytes() {
    return FileLimits.countedBytes(volume.getUsedBytes(), volume.getInodeCount());
  }

  private boolean exceedsQuota(long bytes) {
    return volume.getQuotaBytes() != 0 && Long.compareUnsigned(bytes, volume.getQuotaBytes()) > 0;
  }

  static long contentOf(InodeRecord.Builder inode) {
    return inode.getContent() == 0 ? inode.getAttributes().getInode() : inode.getContent();
  }

  /** The inode that a name leads to; 0 when there is no such name. */
  long lookup(long directory, ByteString name) {
    byte[] row = rows.get(Table.DENTRY, VolumeRows.entry(id(), directory, name));
    return row == null ? 0 : VolumeRows.number(row);
  }

  InodeRecord.Builder requireEntry(long directory, ByteString name) {
    long number = lookup(directory, name);
    if (number == 0) {
      throw ErrorCode.NO_ENTRY.exception();
    }
    InodeRecord.Builder found = find(number);
    if (found == null) {
      throw new IllegalStateException(
          "volume " + id() + ": a name in " + directory + " leads to no inode: " + number);
    }
    return found;
  }

  void setEntry(long directory, ByteString name, long inode) {
    recordName(directory, name, inode);
    rows.put(Table.DENTRY, VolumeRows.entry(id(), directory, name), VolumeRows.number(inode));
  }

  private void recordName(long directory, ByteString name, long inode) {
    if (recorder != null) {
      recorder.nameChanged(directory, name, lookup(directory, name), inode);
    }
  }

  void removeEntry(long directory, ByteString name) {
    recordName(directory, name, 0);
    rows.delete(Table.DENTRY, VolumeRows.entry(id(), directory, name));
  }

  @Override
  public boolean isDirectory(long number) {
    return Modes.isDirectory(inode(number).getAttributes());
  }

  @Override
  public boolean isEmpty(long directory) {
    byte[] from = VolumeRows.pair(id(), directory);
    byte[] to = VolumeRows.pair(id(), directory + 1);
    try (Cursor cursor = rows.scan(Table.DENTRY, from, to)) {
      return !cursor.next();
    }
  }

  void touchEntries(InodeRecord.Builder directory) {
    directory.getAttributesBuilder().setModifyTimeNanos(nowNanos).setChangeTimeNanos(nowNanos);
  }

  void touchAttributes(InodeRecord.Builder inode) {
    inode.getAttributesBuilder().setChangeTimeNanos(nowNanos);
  }

  static void addLinks(InodeRecord.Builder inode, int links) {
    Attributes.Builder attributes = inode.getAttributesBuilder();
    attributes.setLinks(attributes.getLinks() + links);
  }

  static OperationResult result(InodeRecord.Builder inode) {
    return OperationResult.newBuilder().setAttributes(inode.getAttributes()).build();
  }

  void finish() {
    sharing = null;
    deferred.forEach((number, ranges) -> ranges.storeIn(inode(number)));
    inodes.forEach((number, inode) -> {
      rows.put(Table.INODE, VolumeRows.pair(id(), number), inode.build().toByteArray());
      if (DeferredRanges.existIn(inode)) {
        VolumeGarbageCollector.deferred(context, id(), number);
      }
    });
    byte[] row = volume.build().toByteArray();
    if (!Arrays.equals(row, context.rows().get(Table.VOLUME, VolumeRows.number(id())))) {
      context.rows().put(Table.VOLUME, VolumeRows.number(id()), row);
    }
  }
}
