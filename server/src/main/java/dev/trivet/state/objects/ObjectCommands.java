package dev.trivet.state.objects;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.MaintainObjects;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.NewBucket;
import dev.trivet.proto.log.CommitManifest;
import dev.trivet.proto.log.CreateBucket;
import dev.trivet.proto.log.DeleteBucket;
import dev.trivet.proto.log.DeleteObject;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.DropGarbage;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SetBucketOwner;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.webhooks.ObjectEvent;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * The object commands of feature levels 0 and 1, which the Blobs service still uses. They follow
 * the same versioning, lock and quota rules as those of level 2. The texts of their errors are
 * stored with numbered requests, and so cannot change.
 */
public final class ObjectCommands {
  /** Content up to this size is sent inline in the command. */
  public static final int MAX_INLINE_BYTES = 64 << 10;

  /** Older uploads are rejected, because nodes may sweep their files after an hour. */
  public static final long MAX_UPLOAD_AGE_MILLIS = 45 * 60_000L;

  /** Apply's error for an object command of no kind. */
  public static final String EMPTY_COMMAND_ERROR = "the object command is empty";

  private static final int MAX_DROPPED_AT_ONCE = 4096;
  private static final Outcome DONE = Outcome.newBuilder().setDone(Done.newBuilder()).build();

  private ObjectCommands() {}

  /** Runs a command, and turns its exception into a rejection that has written nothing. */
  public static Outcome atomically(EntryContext context, Supplier<Outcome> command) {
    context.savepoint();
    try {
      return command.get();
    } catch (TrivetException e) {
      context.rollback();
      return EntryContext.reject(e.code(), String.valueOf(e.getMessage()));
    }
  }

  private static Outcome done(EntryContext context, Runnable command) {
    return atomically(
        context,
        () -> {
          command.run();
          return DONE;
        });
  }

  /**
   * Creates an empty bucket.
   *
   * @param owner empty for none
   */
  public static Outcome createBucket(EntryContext context, CreateBucket command, String owner) {
    NewBucket bucket = NewBucket.newBuilder().setBucket(command.getBucket()).build();
    return done(
        context, () -> BucketCommands.create(context, bucket, owner, command.getIsUnfinished()));
  }

  public static Outcome setOwner(EntryContext context, SetBucketOwner command) {
    return done(context, () -> BucketCommands.setOwner(context, command));
  }

  public static Outcome deleteBucket(EntryContext context, DeleteBucket command) {
    return done(context, () -> BucketCommands.delete(context, command.getBucket()));
  }

  /** The outcome is the manifest as it was stored. */
  public static Outcome commitManifest(EntryContext context, CommitManifest command) {
    Outcome malformed = ObjectValidation.rejectForm(command);
    return malformed != null ? malformed : atomically(context, () -> commit(context, command));
  }

  private static Outcome commit(EntryContext context, CommitManifest command) {
    Manifest manifest = command.getManifest();
    BucketWriter bucket = BucketWriter.open(context, command.getBucket());
    ObjectConditions.check(
        ObjectConditions.of(command.getPrecondition()), bucket.current(command.getKey()));
    if (!manifest.getIsInline()) {
      ObjectWrites.requireUsable(
          context, manifest.getExtentsList(), command.getUploadBeganMillis());
    }
    Manifest stored =
        bucket.add(
            command.getKey(), manifest.toBuilder(), command.getInlineContent(), ObjectEvent.PUT);
    bucket.save();
    return Outcome.newBuilder().setManifest(stored).build();
  }

  /** In a bucket with versioning this adds a delete marker. */
  public static Outcome deleteObject(EntryContext context, DeleteObject command) {
    return done(
        context,
        () -> {
          BucketWriter bucket = BucketWriter.open(context, command.getBucket());
          Manifest current = bucket.current(command.getKey());
          if (current == null) {
            throw ErrorCode.OBJECT_NOT_FOUND.exception();
          }
          ObjectConditions.check(ObjectConditions.of(command.getPrecondition()), current);
          var _ = bucket.delete(command.getKey());
          bucket.save();
        });
  }

  public static Outcome maintain(EntryContext context, MaintainObjects command) {
    return done(context, () -> Lifecycle.maintain(context, command));
  }

  /**
   * Deletes garbage rows. A row stays for as long as an upload may take, whatever the command says:
   * a retried command could otherwise refer to an extent whose files are gone.
   */
  public static Outcome dropGarbage(EntryContext context, DropGarbage command) {
    long before = Math.min(command.getBeforeMillis(), context.timeMillis() - MAX_UPLOAD_AGE_MILLIS);
    before = Math.min(before, BackupRuns.heldSinceMillis(context.rows()));
    int limit = Math.clamp(Integer.toUnsignedLong(command.getLimit()), 0, MAX_DROPPED_AT_ONCE);
    byte[] end = ExtentReferences.garbageKey(Math.max(0, before), new ExtentId(0, 0));
    List<byte[]> dropped = new ArrayList<>();
    try (Cursor cursor = context.rows().scan(Table.GARBAGE, new byte[0], end)) {
      while (dropped.size() < limit && cursor.next()) {
        dropped.add(cursor.key());
      }
    }
    for (byte[] key : dropped) {
      ExtentReferences.forget(context, key);
    }
    return DONE;
  }
}
