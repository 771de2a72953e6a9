package dev.trivet.state.volumes;

import com.google.protobuf.ByteString;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.MoveSlices;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.RecordDeadBytes;
import dev.trivet.proto.log.SliceMove;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ExtentReferences;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.state.volumes.layers.FileRows;
import dev.trivet.state.volumes.layers.StepBudget;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * Applies the cleaner's commands.
 *
 * <p>A slice is moved only if it still has the source that the cleaner copied: the same range of
 * the same immutable extent, or inline bytes with the same hash. A move therefore never changes a
 * file's content, even if it is applied late or twice, and it needs neither a session nor a term.
 * For the same reason it saves nothing for snapshots: they see the moved slice too.
 */
public final class SliceMoves {
  private static final Outcome DONE =
      Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();

  private final EntryContext context;
  private final long volume;
  private final ExtentId target;
  private final long targetBytes;

  /** Null if the volume is destroyed, and for small objects. */
  private final @Nullable FileRows files;

  /** False while the volume may have discarded rows, which must not be joined with live ones. */
  private final boolean mayJoin;

  /** For the parts of slices that were cut. Those that exceed it are not moved. */
  private final StepBudget budget;

  /** The slice that was written last, which the next one may extend. */
  private @Nullable Slice last;

  private long lastContent;

  /** False if the current move has no row left, because its data was deleted after the copy. */
  private boolean hasFoundRow;

  private SliceMoves(EntryContext context, MoveSlices command) {
    this.context = context;
    this.volume = command.getVolumeId();
    this.target = ExtentId.of(command.getExtentId());
    this.targetBytes = command.getMovesList().stream().mapToLong(SliceMove::getLength).sum();
    VolumeRecord record = VolumeQueries.volume(context.rows(), volume);
    this.files = record == null ? null : FileRows.of(context, record);
    this.budget = DeferredWork.budget(context.rows());
    this.mayJoin =
        record == null
            || !DeferredWork.isEnabled(context.rows())
            || (record.getSnapshots().getRollbackGeneration() == 0
                && VolumeGarbageCollector.firstDeferred(context.rows(), volume) == 0);
  }

  /** Describes the move of a slice that has an extent or inline bytes. */
  public static SliceMove moveOf(long content, Slice slice) {
    SliceMove.Builder move =
        SliceMove.newBuilder()
            .setContent(content)
            .setOffset(slice.getOffset())
            .setLength(slice.getLength());
    return slice.hasExtent()
        ? move.setExtent(slice.getExtent()).build()
        : move.setInlineSha256(sha256(slice.getInline())).build();
  }

  /** Moves the slices that are unchanged, and joins those that become adjacent in the extent. */
  public static Outcome move(EntryContext context, MoveSlices command) {
    SliceMoves moves = new SliceMoves(context, command);
    long ageMillis = context.timeMillis() - command.getUploadBeganMillis();
    if (ageMillis > ObjectCommands.MAX_UPLOAD_AGE_MILLIS
        || !ExtentReferences.mayRetain(context, moves.target)) {
      return EntryContext.reject(ErrorCode.UPLOAD_EXPIRED);
    }
    // With this temporary reference, the extent becomes garbage at once if nothing is moved.
    moves.retainTarget();
    long targetOffset = 0;
    boolean hasDeletedData = false;
    for (SliceMove move : command.getMovesList()) {
      moves.hasFoundRow = false;
      if (SmallObjects.isPseudoVolume(moves.volume)) {
        moves.applyToObject(move, targetOffset);
      } else if (move.getGeneration() == 0) {
        moves.apply(move, targetOffset);
      } else {
        moves.applyToSaved(move, targetOffset);
      }
      hasDeletedData |= !moves.hasFoundRow;
      targetOffset += move.getLength();
    }
    ExtentReferences.release(context, moves.target);
    if (hasDeletedData) {
      ExtentReferences.noteDeletion(context, moves.target);
    }
    return DONE;
  }

  /** Does nothing if the volume is gone. */
  public static Outcome recordDeadBytes(EntryContext context, RecordDeadBytes command) {
    VolumeRecord volume = VolumeQueries.volume(context.rows(), command.getVolumeId());
    if (volume != null) {
      var _ =
          VolumeCommands.write(
              context,
              volume.toBuilder()
                  .setDeadBytes(command.getDeadBytes())
                  .setSnapshotBytes(command.getSnapshotBytes())
                  .build());
    }
    return DONE;
  }

  private void apply(SliceMove move, long targetOffset) {
    byte[] from = VolumeRows.slice(volume, move.getContent(), move.getOffset());
    Slice first = VolumeRows.find(context.rows(), Table.SLICE, from, Slice.parser());
    if (first != null && first.getLength() == move.getLength()) {
      moveIfUnchanged(first, move, targetOffset);
    } else if (move.hasExtent()) {
      // Writes have cut the slice since it was copied. Its remaining parts can still be moved.
      byte[] to = VolumeRows.slice(volume, move.getContent(), move.getOffset() + move.getLength());
      try (Cursor cursor = context.rows().scan(Table.SLICE, from, to)) {
        while (!budget.isSpent() && cursor.next()) {
          Slice part = VolumeRows.parse(Table.SLICE, cursor.value(), Slice.parser());
          budget.spend(part.getInline().size());
          moveIfUnchanged(part, move, targetOffset);
        }
      }
    }
  }

  private void applyToObject(SliceMove move, long targetOffset) {
    SmallObjects objects = new SmallObjects(volume);
    Slice slice = objects.findMovable(context.rows(), move.getContent());
    hasFoundRow = slice != null;
    if (slice != null && slice.getLength() == move.getLength() && isUnchanged(slice, move)) {
      objects.move(context.rows(), move.getContent(), inTarget(slice, targetOffset));
      releaseSource(slice);
    }
  }

  /** A saved slice is never cut or joined. */
  private void applyToSaved(SliceMove move, long targetOffset) {
    byte[] key =
        CopyOnWriteRows.sliceKey(
            VolumeRows.slice(volume, move.getContent(), move.getOffset()), move.getGeneration());
    Slice slice = VolumeRows.find(context.rows(), Table.SAVED_ROW, key, Slice.parser());
    hasFoundRow = slice != null;
    if (slice != null && slice.getLength() == move.getLength() && isUnchanged(slice, move)) {
      context.rows().put(Table.SAVED_ROW, key, inTarget(slice, targetOffset).toByteArray());
      releaseSource(slice);
    }
  }

  private void moveIfUnchanged(Slice slice, SliceMove move, long targetOffset) {
    hasFoundRow = true;
    if (isUnchanged(slice, move)) {
      pointAtTarget(move.getContent(), slice, targetOffset + slice.getOffset() - move.getOffset());
      releaseSource(slice);
    }
  }

  private static boolean isUnchanged(Slice slice, SliceMove move) {
    long skipped = slice.getOffset() - move.getOffset();
    return move.hasExtent()
        ? slice.getExtent().getExtentId().equals(move.getExtent().getExtentId())
            && slice.getExtent().getOffset() == move.getExtent().getOffset() + skipped
            && skipped + slice.getLength() <= move.getLength()
        : slice.hasInline() && sha256(slice.getInline()).equals(move.getInlineSha256());
  }

  private void releaseSource(Slice slice) {
    if (slice.hasExtent()) {
      ExtentReferences.release(context, SliceMap.extentOf(slice));
    }
  }

  /** A join changes two rows. A snapshot that sees only one of them would lose or repeat bytes. */
  private boolean isShared(long content, Slice slice) {
    return files != null
        && files.isShared(Table.SLICE, VolumeRows.slice(volume, content, slice.getOffset()));
  }

  /** Takes a reference to the target for the slice that it returns. */
  private Slice inTarget(Slice slice, long targetOffset) {
    retainTarget();
    ExtentRange.Builder range =
        ExtentRange.newBuilder()
            .setExtentId(target.toByteString())
            .setOffset(targetOffset)
            .setSizeBytes(targetBytes);
    return slice.toBuilder().setExtent(range).build();
  }

  private void pointAtTarget(long content, Slice slice, long targetOffset) {
    Slice before = last;
    Slice moved;
    if (mayJoin
        && before != null
        && lastContent == content
        && SliceMap.end(before) == slice.getOffset()
        && before.getExtent().getOffset() + before.getLength() == targetOffset
        && !isShared(content, before)
        && !isShared(content, slice)) {
      context.rows().delete(Table.SLICE, VolumeRows.slice(volume, content, slice.getOffset()));
      moved = before.toBuilder().setLength(before.getLength() + slice.getLength()).build();
    } else {
      moved = inTarget(slice, targetOffset);
    }
    byte[] key = VolumeRows.slice(volume, content, moved.getOffset());
    context.rows().put(Table.SLICE, key, moved.toByteArray());
    last = moved;
    lastContent = content;
  }

  private void retainTarget() {
    if (SmallObjects.isPseudoVolume(volume)) {
      // As a blob's extent, it gets the longer grace period of downloads when it becomes garbage.
      ExtentReferences.retain(context, target, targetBytes);
    } else {
      ExtentReferences.retainForVolume(context, target, targetBytes, volume);
    }
  }

  private static ByteString sha256(ByteString bytes) {
    MessageDigest digest = Digests.sha256();
    digest.update(bytes.asReadOnlyByteBuffer());
    return ByteString.copyFrom(digest.digest());
  }
}
