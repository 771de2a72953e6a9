package dev.trivet.state.objects;

import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.PartListing;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The {@code PART} table. Under an upload's id it holds the uploaded parts by number, the completed
 * object's parts by position (from 1), and the number of manifests that share the latter.
 *
 * <p>Invariant: each part row holds one reference for each of its pieces. Rows that nothing needs
 * any more are listed in {@code PART_SWEEP} and freed in bounded steps, so aborting an upload or
 * deleting an object costs the same for any number of parts.
 */
public final class Parts {
  static final byte REFERENCES = 0;
  static final byte UPLOADED = 1;
  static final byte COMPLETED = 2;
  private static final byte[] NO_VALUE = {};

  /** Rows and pieces that one command frees. Part of the log's format. */
  private static final int SWEEP_BUDGET = 2_000;

  /** Extents of one object that a command releases itself. Part of the log's format. */
  private static final int MAX_RELEASED_AT_ONCE = 16;

  private Parts() {}

  /** The uploaded parts whose numbers are above {@code after}. */
  public static PartListing listUploaded(Rows rows, Upload upload, int after, int limit) {
    long id = ObjectRows.parseId(upload.getUploadId());
    return list(rows, id, UPLOADED, after, limit).setUpload(upload).build();
  }

  /** An object's parts, without the first {@code skip}. */
  public static PartListing listCompleted(Rows rows, Manifest manifest, int skip, int limit) {
    return list(rows, manifest.getPartsId(), COMPLETED, skip, limit).build();
  }

  private static PartListing.Builder list(Rows rows, long id, byte kind, int after, int limit) {
    PartListing.Builder listing = PartListing.newBuilder();
    int first = (int) Math.min(Integer.toUnsignedLong(after), Uploads.MAX_PARTS) + 1;
    try (Cursor cursor = scan(rows, id, kind, first)) {
      while (cursor.next()) {
        if (listing.getPartsCount() == Listings.pageSize(limit)) {
          return listing.setMore(true);
        }
        listing.addParts(decode(cursor.value()).toBuilder().clearPieces());
      }
    }
    return listing;
  }

  /** Where a range of an object that is not inline is stored, in order. */
  public static List<Piece> pieces(Rows rows, Manifest manifest, long offset, long length) {
    List<Piece> found = new ArrayList<>();
    long end = offset + length;
    if (manifest.getPartsId() == 0) {
      long at = 0;
      for (Extent extent : manifest.getExtentsList()) {
        Piece whole = Piece.newBuilder().setExtent(extent).setLength(extent.getSizeBytes()).build();
        at = clip(whole, at, offset, end, found);
      }
      return found;
    }
    int first = offset == 0 ? 1 : positionOf(rows, manifest, offset);
    try (Cursor cursor = scan(rows, manifest.getPartsId(), COMPLETED, first)) {
      long at = 0;
      while (at < end && cursor.next()) {
        Part part = decode(cursor.value());
        at = part.getOffset();
        for (Piece piece : part.getPiecesList()) {
          at = clip(piece, at, offset, end, found);
        }
      }
    }
    return found;
  }

  /** Adds the part of a piece at {@code at} that lies in [from, to); returns the piece's end. */
  private static long clip(Piece piece, long at, long from, long to, List<Piece> found) {
    long start = Math.max(from, at);
    long end = Math.min(to, at + piece.getLength());
    if (start < end) {
      found.add(
          piece.toBuilder()
              .setOffset(piece.getOffset() + start - at)
              .setLength(end - start)
              .build());
    }
    return at + piece.getLength();
  }

  /** The last part that starts at or before the offset. */
  private static int positionOf(Rows rows, Manifest manifest, long offset) {
    int low = 1;
    int high = manifest.getPartCount();
    while (low < high) {
      int middle = (low + high + 1) / 2;
      byte[] row = rows.get(Table.PART, key(manifest.getPartsId(), COMPLETED, middle));
      if (decode(Objects.requireNonNull(row, "a part is missing")).getOffset() <= offset) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  static @Nullable Part uploaded(Rows rows, long id, int number) {
    byte[] row = rows.get(Table.PART, key(id, UPLOADED, number));
    return row == null ? null : decode(row);
  }

  /** Stores a part in place of {@code replaced}, which is the one of the same number. */
  static void put(EntryContext context, long id, Part part, @Nullable Part replaced) {
    for (Piece piece : part.getPiecesList()) {
      Extent extent = piece.getExtent();
      ExtentReferences.retain(context, ExtentId.of(extent.getId()), extent.getSizeBytes());
    }
    context.rows().put(Table.PART, key(id, UPLOADED, part.getNumber()), part.toByteArray());
    if (replaced != null) {
      release(context, replaced);
    }
  }

  /** Turns these uploaded parts, with their references, into an object's; returns its size. */
  static long complete(Batch rows, long id, List<Part> parts) {
    long offset = 0;
    int position = 1;
    for (Part part : parts) {
      rows.delete(Table.PART, key(id, UPLOADED, part.getNumber()));
      byte[] row = part.toBuilder().setOffset(offset).build().toByteArray();
      rows.put(Table.PART, key(id, COMPLETED, position++), row);
      offset += part.getSizeBytes();
    }
    return offset;
  }

  /** Gives up the uploaded parts that are left. */
  static void abandon(Batch rows, long id) {
    try (Cursor cursor = scan(rows, id, UPLOADED, 0)) {
      if (!cursor.next()) {
        return;
      }
    }
    rows.put(Table.PART_SWEEP, key(id, UPLOADED, 0), NO_VALUE);
  }

  /**
   * Releases the extents of a version that is being destroyed. From feature level 3 on, a long list
   * is handed to the sweep as the part of an abandoned upload.
   */
  static void releaseExtents(EntryContext context, Manifest version) {
    Part.Builder part = Part.newBuilder();
    version.getExtentsList().forEach(extent -> part.addPiecesBuilder().setExtent(extent));
    if (part.getPiecesCount() <= MAX_RELEASED_AT_ONCE
        || FeatureLevel.in(context.rows()) < FeatureLevel.BOUNDED_COMMANDS) {
      release(context, part.build());
      return;
    }

    long id = context.next(Counter.OBJECT_VERSION);
    context.rows().put(Table.PART, key(id, UPLOADED, 1), part.build().toByteArray());
    context.rows().put(Table.PART_SWEEP, key(id, UPLOADED, 0), NO_VALUE);
  }

  /** Changes the number of manifests that share completed parts. */
  static void countReferences(Batch rows, long id, int change) {
    byte[] key = key(id, REFERENCES, 0);
    byte[] row = rows.get(Table.PART, key);
    long count = (row == null ? 0 : ByteBuffer.wrap(row).getLong()) + change;
    if (count < 0) {
      throw new IllegalStateException("the parts of upload " + id + " are released too often");
    }
    if (count == 0) {
      rows.delete(Table.PART, key);
      rows.put(Table.PART_SWEEP, key(id, COMPLETED, 0), NO_VALUE);
    } else {
      rows.put(Table.PART, key, ObjectRows.number(count));
    }
  }

  /** Whether there are parts for the leader to free. */
  public static boolean hasSweepBacklog(Rows rows) {
    return nextSweep(rows) != null;
  }

  /** Frees a limited number of unused parts. */
  public static void sweep(EntryContext context) {
    Batch rows = context.rows();
    int budget = SWEEP_BUDGET;
    for (byte[] task = nextSweep(rows); task != null && budget > 0; task = nextSweep(rows)) {
      List<byte[]> keys = new ArrayList<>();
      List<Part> parts = new ArrayList<>();
      try (Cursor cursor = scan(rows, ByteBuffer.wrap(task).getLong(), task[8], 0)) {
        while (budget > 0 && cursor.next()) {
          keys.add(cursor.key());
          parts.add(decode(cursor.value()));
          budget -= 1 + parts.getLast().getPiecesCount();
        }
      }
      keys.forEach(key -> rows.delete(Table.PART, key));
      parts.forEach(part -> release(context, part));
      if (budget > 0) {
        rows.delete(Table.PART_SWEEP, task);
        // Each task costs two scans of the batch, however few parts it has.
        budget -= 20;
      }
    }
  }

  private static byte @Nullable [] nextSweep(Rows rows) {
    try (Cursor cursor = rows.scan(Table.PART_SWEEP, new byte[0], null)) {
      return cursor.next() ? cursor.key() : null;
    }
  }

  private static void release(EntryContext context, Part part) {
    for (Piece piece : part.getPiecesList()) {
      ExtentReferences.release(context, ExtentId.of(piece.getExtent().getId()));
    }
  }

  /** The rows of an object's parts. */
  static Cursor scanCompleted(Rows rows, long id) {
    return scan(rows, id, COMPLETED, 0);
  }

  private static Cursor scan(Rows rows, long id, byte kind, int from) {
    return rows.scan(Table.PART, key(id, kind, from), key(id, kind, Integer.MAX_VALUE));
  }

  static byte[] key(long id, byte kind, int number) {
    return ByteBuffer.allocate(13).putLong(id).put(kind).putInt(number).array();
  }

  private static Part decode(byte[] row) {
    return ObjectRows.decode(Part.parser(), row);
  }
}
