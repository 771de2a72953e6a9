package dev.trivet.state.volumes;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.posix.DelegationRules;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.ReadSharedResponse;
import dev.trivet.proto.sharing.StallCause;
import dev.trivet.proto.sharing.VolumeChange;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.state.volumes.sharing.DelegationTable;
import dev.trivet.state.volumes.sharing.DelegationTable.Holder;
import dev.trivet.state.volumes.sharing.Delegations;
import dev.trivet.state.volumes.sharing.PrivateInodes;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads metadata for one mount of a shared volume, from one view. It never shows an inode that is
 * delegated, offered or private to another mount, because the reader would not learn of its
 * changes.
 */
public final class SharedRead {
  /** With the longest names and link targets, about 1 MiB. */
  private static final int PAGE_ENTRIES = 256;

  private static final int MAX_CHANGED_ATTRIBUTES = 64;
  private static final int MAX_CONTENT_BYTES = 16 << 10;
  private static final int MAX_CONTENT_SLICES = 16;

  /** The result of a read. */
  public sealed interface Result {}

  /** The response, without its feed. */
  public record Found(ReadSharedResponse.Builder response) implements Result {}

  /**
   * The read must be repeated on a later view.
   *
   * @param update to commit first; null if it only remains to wait for a return
   */
  public record Blocked(@Nullable MountUpdate update) implements Result {}

  private final Rows rows;
  private final SessionRecord session;
  private final VolumeMounts mounts;
  private final boolean canDelegate;

  /** Null if the volume has none. */
  private final @Nullable DelegationTable delegations;

  public SharedRead(Rows rows, SessionRecord session) {
    this(rows, session, ChangeFeeds.mounts(rows, session.getVolumeId()));
  }

  /** Like the other constructor, for a caller that has read the volume's mounts from these rows. */
  public SharedRead(Rows rows, SessionRecord session, VolumeMounts mounts) {
    ChangeFeeds.requireShared(session);
    this.rows = rows;
    this.session = session;
    this.mounts = mounts;
    this.delegations =
        Delegations.existIn(mounts) ? new DelegationTable(rows, session.getVolumeId()) : null;
    this.canDelegate = mount(session.getSessionId()).getCanDelegate();
  }

  public VolumeMounts mounts() {
    return mounts;
  }

  /**
   * Runs a request's query.
   *
   * @throws TrivetException {@link Delegations#stalled} if it needs an inode that cannot be
   *     returned
   */
  public Result read(ReadSharedRequest request) {
    if (foreignHolder(request.getInode()) != null) {
      return recall(List.of(request.getInode()));
    }
    ReadSharedResponse.Builder response = ReadSharedResponse.newBuilder();
    try {
      query(VolumeView.of(rows, session), request, response);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.NO_ENTRY) {
        throw e;
      }
    }
    List<Long> shown =
        new ArrayList<>(List.of(request.getInode(), response.getAttributes().getInode()));
    for (DirectoryEntry.Builder entry : response.getEntriesBuilderList()) {
      Attributes child = entry.getAttributes();
      if (canDelegate && foreignHolder(child.getInode()) != null) {
        entry
            .setIsDelegated(true)
            .setAttributes(
                Attributes.newBuilder()
                    .setInode(child.getInode())
                    .setMode(child.getMode() & Modes.TYPE_BITS));
      } else {
        shown.add(child.getInode());
      }
    }
    if (PrivateInodes.anyHidden(mounts, session.getSessionId(), shown)) {
      return new Blocked(update().setPublish(true).build());
    }
    List<Long> foreign = shown.stream().filter(inode -> foreignHolder(inode) != null).toList();
    return foreign.isEmpty() ? new Found(response) : recall(foreign);
  }

  private Blocked recall(List<Long> foreign) {

    MountUpdate.Builder update = update();
    for (long inode : foreign) {
      Holder holder = Objects.requireNonNull(foreignHolder(inode));
      Mount mount = mount(holder.sessionId());
      List<Long> recalled = mount.getOwnership().getRecalledList();
      StallCause cause = Delegations.stallOf(mount.getOwnership(), inode);
      if (cause != null && !mount.getIsLapsed()) {
        throw Delegations.stalled(cause);
      }
      if (!holder.isOwner()
          || (recalled.size() < DelegationRules.MAX_AT_ONCE && !recalled.contains(inode))) {
        update.addRecall(inode);
      } else if (mount.getOwnership().getIsStalled() && !mount.getIsLapsed()) {
        throw Delegations.stalled(StallCause.STALL_CAUSE_NO_SPACE);
      }
    }
    return new Blocked(update.getRecallCount() == 0 ? null : update.build());
  }

  /** Whether the reader makes, or learns of, every later change of an inode. */
  public boolean mayCache(long inode) {
    return foreignHolder(inode) == null
        && !PrivateInodes.anyHidden(mounts, session.getSessionId(), List.of(inode));
  }

  /** All bytes of a small file that needs no extent; null for any other inode. */
  public @Nullable ByteString inlineContent(long number) {
    VolumeView files = VolumeView.of(rows, session);
    InodeRecord inode = VolumeQueries.inode(files.rows(), files.id(), number);
    if (inode == null
        || !Modes.isRegular(inode.getAttributes())
        || inode.getAttributes().getSizeBytes() > MAX_CONTENT_BYTES
        || (delegations != null && delegations.holder(number) != null)
        || PrivateInodes.anyHidden(mounts, session.getSessionId(), List.of(number))) {
      return null;
    }
    byte[] content = new byte[(int) inode.getAttributes().getSizeBytes()];
    List<Slice> slices =
        VolumeQueries.slices(
            files.rows(), files.id(), number, 0, content.length, MAX_CONTENT_SLICES);
    if (slices.size() == MAX_CONTENT_SLICES || !slices.stream().allMatch(Slice::hasInline)) {
      return null;
    }
    slices.forEach(slice -> slice.getInline().copyTo(content, (int) slice.getOffset()));
    return UnsafeByteOperations.unsafeWrap(content);
  }

  /** The current attributes of some inodes that other mounts have changed, latest first. */
  public List<Attributes> changedAttributes(List<VolumeChange> changes) {
    List<Long> inodes =
        changes.reversed().stream()
            .filter(change -> !change.getIsOwn())
            .flatMap(change -> change.getInodesList().stream())
            .distinct()
            .limit(MAX_CHANGED_ATTRIBUTES)
            // The stored attributes of the reader's own inodes may be outdated too.
            .filter(inode -> delegations == null || delegations.holder(inode) == null)
            .filter(
                inode -> !PrivateInodes.anyHidden(mounts, session.getSessionId(), List.of(inode)))
            .toList();
    if (inodes.isEmpty()) {
      return List.of();
    }
    VolumeView files = VolumeView.of(rows, session);
    List<Attributes> found = new ArrayList<>();
    for (long number : inodes) {
      InodeRecord inode = VolumeQueries.inode(files.rows(), files.id(), number);
      if (inode != null) {
        found.add(inode.getAttributes());
      }
    }
    return List.copyOf(found);
  }

  private static void query(
      VolumeView files, ReadSharedRequest request, ReadSharedResponse.Builder response) {
    Rows rows = files.rows();
    long volume = files.id();
    long inode = request.getInode();
    switch (request.getQueryCase()) {
      case QUERY_NOT_SET -> response.setAttributes(VolumeQueries.attributes(rows, volume, inode));
      case NAME ->
          response.setAttributes(VolumeQueries.lookup(rows, volume, inode, request.getName()));
      case XATTRS -> response.setXattrs(VolumeQueries.xattrs(rows, volume, inode).toMessage());
      case LIST_AFTER -> {
        VolumeQueries.Page page =
            VolumeQueries.readDirectory(rows, volume, inode, request.getListAfter(), PAGE_ENTRIES);
        response.addAllEntries(page.entries()).setParent(page.parent()).setMore(page.more());
      }
    }
  }

  private @Nullable Holder foreignHolder(long inode) {
    Holder holder = delegations == null || inode == 0 ? null : delegations.holder(inode);
    return holder == null || holder.sessionId() == session.getSessionId() ? null : holder;
  }

  private Mount mount(long sessionId) {
    return mounts.getMountsList().stream()
        .filter(mount -> mount.getSessionId() == sessionId)
        .findFirst()
        .orElseThrow();
  }

  private MountUpdate.Builder update() {
    return MountUpdate.newBuilder().setSessionId(session.getSessionId());
  }
}
