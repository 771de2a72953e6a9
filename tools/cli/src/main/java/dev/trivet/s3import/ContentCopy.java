package dev.trivet.s3import;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.trivet.client.BlobSource;
import dev.trivet.client.Blobs;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.transfer.FileUpload;
import dev.trivet.transfer.ResumableUpload;
import java.io.IOException;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Copies one version, which becomes visible only after its content is verified. If the source's
 * ETag can be computed from the content, the stored bytes must yield it. Otherwise the source is
 * read a second time, and both reads must agree. The ETag of an encrypted object proves its content
 * if it matches, and nothing if it does not.
 */
final class ContentCopy {
  /** A larger object is split even if the source has it in one piece, so that it cannot expire. */
  private static final long MAX_PUT_BYTES = 256 << 20;

  private static final String MISMATCH =
      "its content does not match its ETag: it is damaged at the source, or that server needs --ignore-etags";
  private static final String UNSTABLE = "two reads of it returned different bytes";

  private final Blobs blobs;
  private final SourceObject object;
  private final ImportReport report;
  private final String etag;
  private final long sizeBytes;

  /** Whether a mismatch with the ETag means damage. */
  private final boolean trustsEtag;

  private final boolean mayHaveMd5Etag;

  ContentCopy(Blobs blobs, SourceObject object, ImportReport report, boolean ignoresEtags) {
    this.blobs = blobs;
    this.object = object;
    this.report = report;
    this.etag = object.version().id().getEtag().toLowerCase(Locale.ROOT);
    this.sizeBytes = object.version().sizeBytes();
    this.trustsEtag = !ignoresEtags && !object.isEncrypted();
    this.mayHaveMd5Etag = !ignoresEtags && !object.hasManagedKey() && etag.matches("[0-9a-f]{32}");
  }

  /**
   * Returns the stored version.
   *
   * @param step names the source and the version to follow
   */
  Manifest into(String bucket, TransferStep.Builder step) throws IOException {
    String key = object.version().key();
    ObjectAttributes attributes = object.attributes(report::omit);
    List<Long> originalParts = object.partSizes();
    boolean isOriginal = !originalParts.isEmpty();
    List<Long> parts =
        isOriginal
            ? originalParts
            : PartSizeGuesses.of(
                sizeBytes, SourceObject.partCount(object.version()), MAX_PUT_BYTES);
    Manifest stored;
    if (parts.isEmpty() && sizeBytes <= MAX_PUT_BYTES) {
      step.getPutBuilder().setBucket(bucket).setKey(key).setAttributes(attributes);
      stored = put(step);
    } else {
      stored =
          putInParts(
              CreateUpload.newBuilder()
                  .setBucket(bucket)
                  .setKey(key)
                  .setAttributes(attributes)
                  .build(),
              parts.isEmpty()
                  ? ResumableUpload.partSizes(sizeBytes, FileUpload.DEFAULT_PART_BYTES)
                  : parts,
              isOriginal,
              step);
    }
    if (!stored.getEtag().equals(etag)) {
      report.omit("the ETags of some objects, which could not be computed from their content");
    }
    return stored;
  }

  private Manifest put(TransferStep.Builder step) throws IOException {
    if (mayHaveMd5Etag) {
      Manifest stored = putIfMatching(etag, step);
      if (stored != null) {
        return stored;
      }
      if (trustsEtag) {
        throw new IOException(MISMATCH);
      }
    }
    Manifest stored =
        putIfMatching(Digests.md5Hex(report.counting(object.range(0, sizeBytes)).open()), step);
    if (stored == null) {
      throw new IOException(UNSTABLE);
    }
    return stored;
  }

  /** Null if the content has another MD5. */
  private @Nullable Manifest putIfMatching(String md5, TransferStep.Builder step)
      throws IOException {
    step.getPutBuilder().getContentBuilder().setMd5(ByteString.fromHex(md5));
    try {
      return blobs.transfers().put(step.build(), report.counting(object.content())::open);
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.BAD_DIGEST) {
        return null;
      }
      throw e;
    }
  }

  /**
   * @param isOriginal whether the source has stated these sizes, so that they must yield its ETag
   */
  private Manifest putInParts(
      CreateUpload request, List<Long> sizes, boolean isOriginal, TransferStep.Builder step)
      throws IOException {
    TextFormat.Printer text = TextFormat.printer();
    ResumableUpload upload =
        ResumableUpload.open(
            blobs,
            request,
            text.printToString(step.getSource()) + text.printToString(request) + sizes);
    List<Part> parts = new ArrayList<>();
    ObjectMd5 whole = new ObjectMd5(mayHaveMd5Etag);
    long offset = 0;
    for (long size : sizes) {
      int number = parts.size() + 1;
      Part earlier = upload.earlier(number);
      BlobSource range = report.counting(object.range(offset, size));
      parts.add(earlier != null ? earlier : upload.put(number, whole.observing(range)));
      whole.endPart(parts.getLast());
      offset += size;
    }
    if (!multipartEtag(parts).equals(etag)) {
      require(!(isOriginal && trustsEtag), upload, MISMATCH);
      String md5 = whole.matches(etag) ? etag : readAgain(parts, upload);
      require(!(mayHaveMd5Etag && trustsEtag) || md5.equals(etag), upload, MISMATCH);
      step.setMd5(ByteString.fromHex(md5));
    }
    return upload.complete(parts, step);
  }

  /** Compares the stored parts with the source, and returns the MD5 of the whole content. */
  private String readAgain(List<Part> parts, ResumableUpload upload) throws IOException {
    MessageDigest whole = Digests.md5();
    long offset = 0;
    for (Part part : parts) {
      BlobSource range = report.counting(object.range(offset, part.getSizeBytes()));
      require(
          Digests.md5Hex(new DigestInputStream(range.open(), whole)).equals(part.getEtag()),
          upload,
          UNSTABLE);
      offset += part.getSizeBytes();
    }
    return Digests.hex(whole);
  }

  private static String multipartEtag(List<Part> parts) {
    MessageDigest md5 = Digests.md5();
    parts.forEach(part -> md5.update(HexFormat.of().parseHex(part.getEtag())));
    return Digests.hex(md5) + "-" + parts.size();
  }

  /** Parts that fail verification must not be resumed. */
  private static void require(boolean isIntact, ResumableUpload upload, String problem)
      throws IOException {
    if (!isIntact) {
      IOException failure = new IOException(problem);
      upload.abortAfter(failure);
      throw failure;
    }
  }
}
