package dev.trivet.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.client.BlobSource;
import dev.trivet.client.Blobs;
import dev.trivet.client.objects.MultipartUploads;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.proto.blobs.UploadName;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A multipart upload that a later process continues. The cluster holds all of its state: the upload
 * carries a hash of the content's identity. Not thread-safe.
 */
public final class ResumableUpload {
  public static final int MAX_PARTS = 10_000;
  public static final long MIN_PART_BYTES = 5 << 20;

  /** A part expires sooner, so an upload that has been idle this long has no writer. */
  private static final Duration ABANDONED_AFTER = Duration.ofHours(1);

  private final Blobs blobs;
  private final UploadName name;
  private final Map<Integer, Part> earlier = new HashMap<>();

  private ResumableUpload(Blobs blobs, UploadName name, List<Part> parts) {
    this.blobs = blobs;
    this.name = name;
    parts.forEach(part -> earlier.put(part.getNumber(), part));
  }

  /**
   * Continues the key's upload of the same content, or starts one and aborts the abandoned ones.
   * Uploads of S3 clients and of the Java library are left alone.
   *
   * @param identity changes whenever the content, its attributes or its division into parts do
   */
  public static ResumableUpload open(Blobs blobs, CreateUpload request, String identity) {
    String token = HexFormat.of().formatHex(Digests.sha256().digest(identity.getBytes(UTF_8)));
    List<Upload> others = resumableUploads(blobs, request);
    for (Upload upload : others) {
      if (upload.getResumeToken().equals(token)) {
        UploadName name = name(request.getBucket(), upload);
        return new ResumableUpload(blobs, name, blobs.uploads().parts(name));
      }
    }
    Upload created =
        blobs
            .transfers()
            .apply(TransferStep.newBuilder().setCreateUpload(request).setResumeToken(token).build())
            .getUpload();
    long cutoffMillis = created.getCreatedMillis() - ABANDONED_AFTER.toMillis();
    for (Upload upload : others) {
      if (upload.getCreatedMillis() < cutoffMillis) {
        abortIfIdle(blobs, name(request.getBucket(), upload), cutoffMillis);
      }
    }
    return new ResumableUpload(blobs, name(request.getBucket(), created), List.of());
  }

  private static List<Upload> resumableUploads(Blobs blobs, CreateUpload request) {
    try {
      return blobs
          .uploads()
          .list(
              ListRequest.newBuilder()
                  .setBucket(request.getBucket())
                  .setPrefix(request.getKey())
                  .build())
          .getUploadsList()
          .stream()
          .filter(upload ->
              upload.getKey().equals(request.getKey()) && !upload.getResumeToken().isEmpty())
          .toList();
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.PERMISSION_DENIED) {
        return List.of(); // Creating the upload reports the right that the caller needs.
      }
      throw e;
    }
  }

  private static void abortIfIdle(Blobs blobs, UploadName name, long sinceMillis) {
    try {
      if (blobs.uploads().parts(name).stream()
          .allMatch(part -> part.getModifiedMillis() < sinceMillis)) {
        blobs.uploads().abort(name);
      }
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.UPLOAD_NOT_FOUND) {
        throw e;
      }
    }
  }

  public static UploadName name(String bucket, Upload upload) {
    return UploadName.newBuilder()
        .setBucket(bucket)
        .setKey(upload.getKey())
        .setUploadId(upload.getUploadId())
        .build();
  }

  /** Parts of the wanted size, or larger ones if there would be too many. */
  public static List<Long> partSizes(long sizeBytes, long wantedBytes) {
    long partBytes = Math.max(wantedBytes, Math.ceilDiv(sizeBytes, MAX_PARTS));
    return LongStream.iterate(sizeBytes, left -> left > 0, left -> left - partBytes)
        .mapToObj(left -> Math.min(left, partBytes))
        .toList();
  }

  /** The part that an earlier process stored; null if there is none. */
  public @Nullable Part earlier(int number) {
    return earlier.get(number);
  }

  public Part put(int number, BlobSource content) throws IOException {
    return blobs.uploads().putPart(name, number, content::open);
  }

  /** Makes an object of these parts, with what the step says about it. */
  public Manifest complete(List<Part> parts, TransferStep.Builder step) {
    return blobs
        .transfers()
        .apply(step.setCompleteUpload(MultipartUploads.completion(name, parts)).build())
        .getManifest();
  }

  /** Frees the parts after a failure that resuming would not cure. */
  public void abortAfter(Exception failure) {
    try {
      blobs.uploads().abort(name);
    } catch (TrivetException e) {
      failure.addSuppressed(e);
    }
  }
}
