package dev.trivet.client.objects;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.client.internal.retry.Attempts;
import dev.trivet.client.internal.retry.RetryPolicy;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.client.internal.rpc.ByteCall;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.CopyPartRequest;
import dev.trivet.proto.api.ListPartsRequest;
import dev.trivet.proto.api.ObjectsGrpc;
import dev.trivet.proto.api.PartName;
import dev.trivet.proto.api.UploadPartRequest;
import dev.trivet.proto.blobs.CompleteUpload;
import dev.trivet.proto.blobs.CompletedPart;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.Listing;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.PartListing;
import dev.trivet.proto.blobs.UploadName;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;

/**
 * Uploads an object in up to 10,000 parts, of which all but the last have at least 5 MiB. An upload
 * keeps its parts until it is completed or aborted. All methods block, are thread-safe, and throw
 * {@link TrivetException}.
 *
 * <pre>{@code
 * MultipartUploads uploads = client.blobs().uploads();
 * UploadName upload =
 *     uploads.create(CreateUpload.newBuilder().setBucket("backups").setKey("db.tar").build());
 * Part first = uploads.putPart(upload, 1, () -> Files.newInputStream(Path.of("db.tar.1")));
 * Part second = uploads.putPart(upload, 2, () -> Files.newInputStream(Path.of("db.tar.2")));
 * uploads.complete(upload, List.of(first, second));
 * }</pre>
 */
public final class MultipartUploads {
  private static final int MESSAGE_BYTES = 256 << 10;
  private static final Duration STALL_LIMIT = Duration.ofSeconds(30);

  /** The node reads up to 5 GiB for the part's MD5. */
  private static final Duration COPY_LIMIT = Duration.ofMinutes(10);

  private final ClientContext context;
  private final Attempts attempts;
  private final Duration retryLimit;

  /** Not for applications: use {@code client.blobs().uploads()}. */
  public MultipartUploads(ClientContext context, Duration limit, Duration retryLimit) {
    this.context = context;
    this.attempts = new Attempts(context, limit);
    this.retryLimit = retryLimit;
  }

  /** Starts an upload. */
  public UploadName create(CreateUpload request) {
    ObjectResult result = attempts.writeOnce(ObjectsGrpc.getCreateUploadMethod(), request);
    return UploadName.newBuilder()
        .setBucket(request.getBucket())
        .setKey(request.getKey())
        .setUploadId(result.getUpload().getUploadId())
        .build();
  }

  /**
   * Stores a part, replacing one of the same number. Retries from its first byte.
   *
   * @param content opens the part's bytes, once for each attempt
   * @throws IOException if the content cannot be read
   */
  public Part putPart(UploadName upload, int number, PartSource content) throws IOException {
    PartName name = PartName.newBuilder().setUpload(upload).setNumber(number).build();
    RetryPolicy retries = null;
    boolean hasNewToken = false;
    while (true) {
      try (InputStream bytes = content.open()) {
        return send(name, bytes);
      } catch (TrivetException error) {
        if (!hasNewToken && context.tokens().areRejectedBy(error.code())) {
          hasNewToken = true;
          continue;
        }
        // The limit counts from the first failure. Storing a part twice is harmless, like a read.
        retries = retries == null ? new RetryPolicy(retryLimit, false) : retries;
        retries.pauseOrThrow(error);
      }
    }
  }

  private Part send(PartName name, InputStream content) throws IOException {
    MessageDigest md5 = Digests.md5();
    try (ByteCall<UploadPartRequest, Part> call =
        new ByteCall<>(context.channel(), ObjectsGrpc.getUploadPartMethod(), STALL_LIMIT)) {
      call.start();
      boolean isOpen = call.send(UploadPartRequest.newBuilder().setHeader(name).build());
      while (isOpen) {
        byte[] bytes = new byte[MESSAGE_BYTES];
        int length = content.readNBytes(bytes, 0, bytes.length);
        if (length == 0) {
          call.halfClose();
          break;
        }
        md5.update(bytes, 0, length);
        ByteString data = UnsafeByteOperations.unsafeWrap(bytes, 0, length);
        isOpen = call.send(UploadPartRequest.newBuilder().setData(data).build());
      }
      Part part = call.receive(isOpen);
      if (part == null) {
        throw ErrorCode.OUTCOME_UNKNOWN.exception("the node closed the upload without a response");
      }
      String sent = HexFormat.of().formatHex(md5.digest());
      if (!sent.equals(part.getEtag())) {
        throw ErrorCode.DATA_CORRUPT.exception(
            "part "
                + name.getNumber()
                + " has MD5 "
                + sent
                + ", the node stored "
                + part.getEtag());
      }
      return part;
    }
  }

  /** Makes a part from a range of an existing object. */
  public Part copyPart(CopyPartRequest request) {
    return Blocking.on(attempts.startWrite(ObjectsGrpc.getCopyPartMethod(), request, COPY_LIMIT));
  }

  /** Makes an object of these parts, in the order of their numbers. */
  public Manifest complete(UploadName upload, List<Part> parts) {
    return complete(completion(upload, parts).build());
  }

  /** The same with conditions, or an expected checksum or size. */
  public Manifest complete(CompleteUpload request) {
    return attempts.writeOnce(ObjectsGrpc.getCompleteUploadMethod(), request).getManifest();
  }

  /** The request that completes an upload, to add conditions to or to use in a transaction. */
  public static CompleteUpload.Builder completion(UploadName upload, List<Part> parts) {
    CompleteUpload.Builder request = CompleteUpload.newBuilder().setUpload(upload);
    for (Part part : parts.stream().sorted(Comparator.comparingInt(Part::getNumber)).toList()) {
      request.addParts(
          CompletedPart.newBuilder().setNumber(part.getNumber()).setEtag(part.getEtag()));
    }
    return request;
  }

  /** Ends an upload and frees its parts. */
  public void abort(UploadName upload) {
    attempts.writeOnce(ObjectsGrpc.getAbortUploadMethod(), upload);
  }

  /** One page of a bucket's uploads in progress. */
  public Listing list(ListRequest request) {
    return attempts.read(ObjectsGrpc.getListUploadsMethod(), request);
  }

  /** The parts stored so far, by number: what a resumed upload need not send again. */
  public List<Part> parts(UploadName upload) {
    List<Part> parts = new ArrayList<>();
    PartListing page;
    do {
      int after = parts.isEmpty() ? 0 : parts.getLast().getNumber();
      page =
          attempts.read(
              ObjectsGrpc.getListPartsMethod(),
              ListPartsRequest.newBuilder().setUpload(upload).setAfter(after).build());
      parts.addAll(page.getPartsList());
    } while (page.getMore());
    return List.copyOf(parts);
  }

  /** Where a part's bytes come from. */
  @FunctionalInterface
  public interface PartSource {
    /** The content from its first byte. The caller closes it. */
    InputStream open() throws IOException;
  }
}
