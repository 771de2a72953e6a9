package dev.trivet.state.objects;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.CompleteUpload;
import dev.trivet.proto.blobs.CompletedPart;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.PutPart;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.webhooks.ObjectEvent;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Multipart uploads. A part takes the references to its extents when it is committed, so only each
 * part has a time limit, not the upload. On an exception the caller must roll back.
 */
public final class Uploads {
  public static final int MAX_PARTS = 10_000;

  /** Of every part but the last. */
  public static final long MIN_PART_BYTES = 5 << 20;

  /** A part copy shares at most this many ranges of extents, which bounds fragmentation. */
  public static final int MAX_PIECES = 16;

  private Uploads() {}

  /**
   * An upload in progress.
   *
   * @throws dev.trivet.errors.TrivetException UPLOAD_NOT_FOUND
   */
  public static Upload require(Rows rows, UploadName name) {
    Upload upload = find(rows, name.getBucket(), name.getKey(), name.getUploadId());
    if (upload == null) {
      throw ErrorCode.UPLOAD_NOT_FOUND.exception();
    }
    return upload;
  }

  static @Nullable Upload find(Rows rows, String bucket, String key, String uploadId) {
    byte[] row =
        rows.get(Table.UPLOAD, ObjectRows.uploadKey(bucket, key, ObjectRows.parseId(uploadId)));
    return row == null ? null : ObjectRows.decode(Upload.parser(), row);
  }

  /** Fails as a part of this size would. */
  public static Upload checkPart(
      Rows rows, BucketRecord bucket, UploadName name, int number, long sizeBytes) {
    requireNumber(number);
    Upload upload = require(rows, name);
    Part old = Parts.uploaded(rows, id(upload), number);
    BucketWriter.requireQuota(bucket, sizeBytes - (old == null ? 0 : old.getSizeBytes()));
    return upload;
  }

  public static ObjectResult create(EntryContext context, CreateUpload command, String user) {
    return create(context, command, user, "");
  }

  static ObjectResult create(
      EntryContext context, CreateUpload command, String user, String resumeToken) {
    ObjectValidation.requireKey(command.getKey());
    ObjectValidation.requireValid(command.getAttributes());
    Checksums.requireValidForUpload(command.getChecksum());
    BucketWriter bucket = BucketWriter.open(context, command.getBucket());
    ObjectLocks.requireValid(bucket.bucket(), command.getAttributes(), context.timeMillis());

    Upload.Builder upload =
        Upload.newBuilder()
            .setKey(command.getKey())
            .setUploadId(HexFormat.of().toHexDigits(context.next(Counter.OBJECT_VERSION)))
            .setCreatedMillis(context.timeMillis())
            .setInitiator(user)
            .setResumeToken(resumeToken)
            .setAttributes(command.getAttributes());
    if (command.getChecksum().getAlgorithm() != Checksum.Algorithm.NONE) {
      upload.setChecksum(command.getChecksum());
    }
    write(context, command.getBucket(), upload.build());
    bucket.countUploads(1, 0);
    bucket.save();
    return bucket.result().setUpload(upload).build();
  }

  public static ObjectResult putPart(EntryContext context, PutPart command) {
    Content content = command.getContent();
    requireNumber(command.getNumber());
    ObjectValidation.requireValid(content);
    if (content.getMd5().isEmpty() || !content.getInline().isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a part needs an MD5 and cannot be inline");
    }
    BucketWriter bucket = BucketWriter.open(context, command.getUpload().getBucket());
    Upload upload = require(context.rows(), command.getUpload());
    Checksum.Algorithm needed = upload.getChecksum().getAlgorithm();
    if (upload.hasChecksum() && content.getChecksum().getAlgorithm() != needed) {
      throw ErrorCode.INVALID_OBJECT_REQUEST.exception(
          "the parts of this upload need a checksum of algorithm " + needed);
    }
    ObjectWrites.requireUsable(context, content);

    Part.Builder part =
        Part.newBuilder()
            .setNumber(command.getNumber())
            .setSizeBytes(content.getSizeBytes())
            .setEtag(HexFormat.of().formatHex(content.getMd5().toByteArray()))
            .setModifiedMillis(context.timeMillis())
            .addAllPieces(content.getPiecesList());
    if (content.hasChecksum()) {
      part.setChecksum(content.getChecksum());
    }
    Part old = Parts.uploaded(context.rows(), id(upload), command.getNumber());
    Parts.put(context, id(upload), part.build(), old);
    long added = content.getSizeBytes() - (old == null ? 0 : old.getSizeBytes());
    write(
        context,
        command.getUpload().getBucket(),
        upload.toBuilder().setSizeBytes(upload.getSizeBytes() + added).build());
    bucket.countUploads(0, added);
    bucket.save();
    return bucket.result().setPart(part.clearPieces()).build();
  }

  public static ObjectResult complete(EntryContext context, CompleteUpload command) {
    return complete(context, command, ByteString.EMPTY);
  }

  /** Completes an upload. The MD5 of the whole content becomes its ETag, unless that is empty. */
  static ObjectResult complete(EntryContext context, CompleteUpload command, ByteString md5) {
    UploadName name = command.getUpload();
    BucketWriter bucket = BucketWriter.open(context, name.getBucket());
    Manifest current = bucket.current(name.getKey());
    if (current != null && isCompletedBy(current, command)) {
      return bucket.result().setManifest(current).build();
    }
    Upload upload = require(context.rows(), name);
    List<Part> parts = listedParts(context.rows(), id(upload), command.getPartsList());
    ObjectConditions.check(command.getConditions(), current);

    Manifest.Builder manifest =
        ObjectWrites.manifestOf(upload.getAttributes())
            .setEtag(
                md5.isEmpty() ? Checksums.etag(parts) : HexFormat.of().formatHex(md5.toByteArray()))
            .setPartsId(id(upload))
            .setPartCount(parts.size())
            .setSizeBytes(Parts.complete(context.rows(), id(upload), parts));
    if (upload.hasChecksum()) {
      manifest.setChecksum(Checksums.combine(upload.getChecksum(), parts));
    }
    requireExpected(command, manifest, parts);
    remove(context, bucket, upload);
    Manifest stored =
        bucket.add(name.getKey(), manifest, ByteString.EMPTY, ObjectEvent.COMPLETE_UPLOAD);
    bucket.save();
    return bucket.result().setManifest(stored).build();
  }

  public static ObjectResult abort(EntryContext context, UploadName name) {
    BucketWriter bucket = BucketWriter.open(context, name.getBucket());
    remove(context, bucket, require(context.rows(), name));
    bucket.save();
    return bucket.result().build();
  }

  static void remove(EntryContext context, BucketWriter bucket, Upload upload) {
    context.rows().delete(Table.UPLOAD, key(bucket.bucket().getName(), upload));
    Parts.abandon(context.rows(), id(upload));
    bucket.countUploads(-1, -upload.getSizeBytes());
  }

  /** Whether the command is a retry of the one that made this object. */
  private static boolean isCompletedBy(Manifest object, CompleteUpload command) {
    if (object.getPartsId() == 0
        || object.getPartsId() != ObjectRows.parseId(command.getUpload().getUploadId())
        || !command.getPartsList().stream().allMatch(p -> p.getEtag().matches("[0-9a-f]{32}"))) {
      return false;
    }
    List<Part> listed =
        command.getPartsList().stream()
            .map(part -> Part.newBuilder().setEtag(part.getEtag()).build())
            .toList();
    return Checksums.etag(listed).equals(object.getEtag());
  }

  private static List<Part> listedParts(Rows rows, long id, List<CompletedPart> listed) {
    if (listed.isEmpty()) {
      throw ErrorCode.INVALID_OBJECT_REQUEST.exception("list at least one part");
    }
    for (int i = 1; i < listed.size(); i++) {
      if (listed.get(i).getNumber() <= listed.get(i - 1).getNumber()) {
        throw ErrorCode.INVALID_PART_ORDER.exception();
      }
    }
    List<Part> parts = new ArrayList<>();
    for (CompletedPart wanted : listed) {
      Part part = Parts.uploaded(rows, id, wanted.getNumber());
      if (part == null
          || !part.getEtag().equals(wanted.getEtag())
          || (wanted.hasChecksum() && !wanted.getChecksum().equals(part.getChecksum()))) {
        throw ErrorCode.INVALID_PART.exception(
            "part " + wanted.getNumber() + " is missing or has another ETag or checksum");
      }
      parts.add(part);
    }
    for (Part part : parts.subList(0, parts.size() - 1)) {
      if (part.getSizeBytes() < MIN_PART_BYTES) {
        throw ErrorCode.PART_TOO_SMALL.exception(
            "part "
                + part.getNumber()
                + " has "
                + part.getSizeBytes()
                + " bytes, and only the last may have fewer than "
                + MIN_PART_BYTES);
      }
    }
    return parts;
  }

  private static void requireExpected(
      CompleteUpload command, Manifest.Builder manifest, List<Part> parts) {
    if (command.hasSizeBytes() && command.getSizeBytes() != manifest.getSizeBytes()) {
      throw ErrorCode.INVALID_OBJECT_REQUEST.exception(
          "the parts have " + manifest.getSizeBytes() + " bytes, not " + command.getSizeBytes());
    }
    if (!command.hasChecksum()) {
      return;
    }
    Checksum expected = command.getChecksum();
    if (!manifest.hasChecksum()) {
      manifest.setChecksum(undeclaredChecksum(expected.getAlgorithm(), parts));
    }
    if (expected.getAlgorithm() != manifest.getChecksum().getAlgorithm()
        || !expected.getValue().equals(manifest.getChecksum().getValue())) {
      throw ErrorCode.BAD_DIGEST.exception(
          "the object does not have the given " + expected.getAlgorithm());
    }
  }

  /** An upload that declared no algorithm can be checked if all its parts came with the same. */
  private static Checksum undeclaredChecksum(Checksum.Algorithm algorithm, List<Part> parts) {
    if (algorithm == Checksum.Algorithm.NONE
        || !parts.stream().allMatch(part -> part.getChecksum().getAlgorithm() == algorithm)) {
      throw ErrorCode.INVALID_OBJECT_REQUEST.exception(
          "the upload was not created with checksum algorithm " + algorithm);
    }
    boolean isSha = algorithm == Checksum.Algorithm.SHA1 || algorithm == Checksum.Algorithm.SHA256;
    return Checksums.combine(
        Checksum.newBuilder().setAlgorithm(algorithm).setIsComposite(isSha).build(), parts);
  }

  private static void requireNumber(int number) {
    if (number < 1 || number > MAX_PARTS) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a part number is 1 to " + MAX_PARTS + ", got " + number);
    }
  }

  private static void write(EntryContext context, String bucket, Upload upload) {
    context.rows().put(Table.UPLOAD, key(bucket, upload), ObjectRows.encode(upload));
  }

  private static byte[] key(String bucket, Upload upload) {
    return ObjectRows.uploadKey(bucket, upload.getKey(), id(upload));
  }

  private static long id(Upload upload) {
    return ObjectRows.parseId(upload.getUploadId());
  }
}
