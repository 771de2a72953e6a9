package dev.trivet.client;

import dev.trivet.client.internal.retry.Attempts;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.client.internal.rpc.Tokens;
import dev.trivet.client.internal.transfer.Transfers;
import dev.trivet.client.objects.MultipartUploads;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.CreateBucketRequest;
import dev.trivet.proto.api.DeleteBlobRequest;
import dev.trivet.proto.api.DeleteBucketRequest;
import dev.trivet.proto.api.HeadBlobRequest;
import dev.trivet.proto.api.ListBlobsRequest;
import dev.trivet.proto.api.ListBlobsResponse;
import dev.trivet.proto.api.ListBucketsRequest;
import dev.trivet.proto.api.ListBucketsResponse;
import dev.trivet.proto.api.ListedBlob;
import dev.trivet.proto.api.ObjectsGrpc;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.DeletedObject;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.ListedVersion;
import dev.trivet.proto.blobs.Listing;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.ObjectTransaction;
import dev.trivet.proto.blobs.TransactionResult;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.SetBucketOwner;
import io.grpc.Channel;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Blobs in buckets: {@code trivet.v1.Blobs}. All methods block and throw {@link TrivetException}.
 * Bytes are streamed: a blob may be larger than memory.
 *
 * <p>A put is acknowledged when bytes and manifest are durable on a majority. Until its last byte
 * was sent nothing can have been applied; a put that throws OUTCOME_UNKNOWN may have been.
 */
public final class Blobs {
  /** How long a transfer is retried without progress. It is longer than an election. */
  static final Duration TRANSFER_PATIENCE = Duration.ofSeconds(15);

  private final Channel channel;
  private final Attempts attempts;
  private final Tokens tokens;
  private final MultipartUploads uploads;
  private final Transfers transfers;

  /**
   * @param limit the timeout of all calls except transfers
   */
  Blobs(ClientContext clientContext, Duration limit) {
    this.channel = clientContext.channel();
    this.uploads = new MultipartUploads(clientContext, limit, TRANSFER_PATIENCE);
    this.transfers = new Transfers(clientContext, limit, TRANSFER_PATIENCE);
    this.tokens = clientContext.tokens();
    this.attempts = new Attempts(clientContext, limit);
  }

  /**
   * Creates an empty bucket.
   *
   * @throws TrivetException BUCKET_EXISTS, INVALID_BUCKET_NAME
   */
  public void createBucket(String bucket) {
    createBucket(CreateBucketRequest.newBuilder().setBucket(bucket).build());
  }

  /** The same with further options. */
  public void createBucket(CreateBucketRequest request) {
    attempts.writeOnce(BlobsGrpc.getCreateBucketMethod(), request);
  }

  /** Creates the bucket unless it exists. */
  public void ensureBucket(String bucket) {
    ensureBucket(CreateBucketRequest.newBuilder().setBucket(bucket).build());
  }

  /** The same with options, which apply only to a new bucket. */
  public void ensureBucket(CreateBucketRequest request) {
    try {
      createBucket(request);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.BUCKET_EXISTS) {
        throw e;
      }
    }
  }

  /**
   * Deletes an empty bucket.
   *
   * @throws TrivetException BUCKET_NOT_EMPTY, BUCKET_NOT_FOUND
   */
  public void deleteBucket(String bucket) {
    attempts.writeOnce(
        BlobsGrpc.getDeleteBucketMethod(),
        DeleteBucketRequest.newBuilder().setBucket(bucket).build());
  }

  /** Assigns a bucket to a user, or to none if the owner is empty. Needs the root role. */
  public void setBucketOwner(String bucket, String owner) {
    attempts.writeIdempotent(
        BlobsGrpc.getSetBucketOwnerMethod(),
        SetBucketOwner.newBuilder().setBucket(bucket).setOwner(owner).build());
  }

  /** Every bucket that the caller may read, sorted by name. */
  public List<BucketRecord> buckets() {
    List<BucketRecord> buckets = new ArrayList<>();
    ListBucketsResponse page;
    do {
      String after = buckets.isEmpty() ? "" : buckets.getLast().getName();
      page =
          attempts.read(
              BlobsGrpc.getListBucketsMethod(),
              ListBucketsRequest.newBuilder().setStartAfter(after).build());
      buckets.addAll(page.getBucketsList());
    } while (page.getMore());
    return List.copyOf(buckets);
  }

  /** One bucket. For its owner and root, the record also says who has access. */
  public BucketRecord bucket(String name) {
    return attempts
        .read(
            BlobsGrpc.getListBucketsMethod(),
            ListBucketsRequest.newBuilder().setBucket(name).build())
        .getBucketsList()
        .stream()
        .filter(bucket -> bucket.getName().equals(name))
        .findFirst()
        .orElseThrow(ErrorCode.BUCKET_NOT_FOUND::exception);
  }

  /**
   * Stores a blob. An attempt that certainly was not applied is retried from the source's first
   * byte.
   *
   * @param header the bucket, the key and other metadata
   * @return the manifest, whose digest was verified against the bytes that were sent
   * @throws IOException if the source cannot be read; nothing was stored then
   * @throws TrivetException DATA_CORRUPT if the stored bytes differ from those that were sent
   */
  public Manifest put(PutBlobHeader header, BlobSource source) throws IOException {
    BlobUpload upload = new BlobUpload(channel, header);
    boolean isRenewed = false;
    while (true) {
      try (InputStream content = source.open()) {
        return upload.send(content);
      } catch (TrivetException error) {
        if (isRenewed || !tokens.areRejectedBy(error.code())) {
          upload.pauseOrThrow(error);
        } else {
          // The next attempt has a new token.
          isRenewed = true;
        }
      }
    }
  }

  /** Stores a blob from a stream that can be read only once, without retries. */
  public Manifest put(PutBlobHeader header, InputStream content) throws IOException {
    return new BlobUpload(channel, header).send(content);
  }

  /** Like {@link #put(PutBlobHeader, BlobSource)}, without a content type or precondition. */
  public Manifest put(String bucket, String key, BlobSource source) throws IOException {
    return put(PutBlobHeader.newBuilder().setBucket(bucket).setKey(key).build(), source);
  }

  /**
   * Writes an entire blob to a stream. If the node fails meanwhile, the download resumes where it
   * stopped.
   *
   * @return the manifest. If it has a SHA-256, the bytes were verified against it; an object that
   *     was written through S3 or in parts may have none, and is verified only by the node.
   * @throws IOException if the stream cannot be written
   * @throws TrivetException on a failure, after which the written bytes must be discarded;
   *     DATA_CORRUPT if they do not match the blob's digest, PRECONDITION_FAILED if the blob was
   *     overwritten meanwhile
   */
  public Manifest get(String bucket, String key, OutputStream target) throws IOException {
    return new BlobDownload(channel, bucket, key).whole(target);
  }

  /**
   * Writes a range of a blob to a stream. The node verifies its checksums, but the blob's digest
   * cannot be verified.
   *
   * @param offset first byte, from 0
   * @param length at least 1; ends early at the blob's end
   */
  public Manifest get(String bucket, String key, long offset, long length, OutputStream target)
      throws IOException {
    if (offset < 0 || length < 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "offset " + offset + " and length " + length + ": they must be at least 0 and 1");
    }
    return new BlobDownload(channel, bucket, key).part(offset, length, target);
  }

  /**
   * Returns a blob's manifest.
   *
   * @throws TrivetException OBJECT_NOT_FOUND, BUCKET_NOT_FOUND
   */
  public Manifest head(String bucket, String key) {
    return attempts
        .read(
            BlobsGrpc.getHeadBlobMethod(),
            HeadBlobRequest.newBuilder().setBucket(bucket).setKey(key).build())
        .getManifest();
  }

  /** Deletes a blob. */
  public void delete(String bucket, String key) {
    delete(DeleteBlobRequest.newBuilder().setBucket(bucket).setKey(key).build());
  }

  /** Deletes a blob if the request's precondition holds. */
  public void delete(DeleteBlobRequest request) {
    attempts.writeOnce(BlobsGrpc.getDeleteBlobMethod(), request);
  }

  /** One page of a bucket in key order. The response's {@code more} says whether others follow. */
  public ListBlobsResponse list(ListBlobsRequest request) {
    return attempts.read(BlobsGrpc.getListBlobsMethod(), request);
  }

  /**
   * Calls the action for every blob whose key starts with a prefix, in key order. It reads page by
   * page, so concurrent changes may or may not be seen.
   */
  public void forEach(String bucket, String prefix, Consumer<ListedBlob> action) {
    String after = "";
    while (true) {
      ListBlobsResponse page =
          list(
              ListBlobsRequest.newBuilder()
                  .setBucket(bucket)
                  .setPrefix(prefix)
                  .setStartAfter(after)
                  .build());
      page.getBlobsList().forEach(action);
      if (!page.getMore() || page.getBlobsCount() == 0) {
        return;
      }
      after = page.getBlobs(page.getBlobsCount() - 1).getKey();
    }
  }

  /**
   * Sets a bucket's versioning, object lock or quota. Needs its owner; the quota needs the root
   * role.
   */
  public void updateBucket(UpdateBucket request) {
    attempts.writeOnce(ObjectsGrpc.getUpdateBucketMethod(), request);
  }

  /**
   * The manifest of a version. {@link dev.trivet.objects.Manifests} gives its ETag and version id.
   *
   * @throws TrivetException VERSION_NOT_FOUND, VERSION_IS_DELETE_MARKER, OBJECT_NOT_FOUND
   */
  public Manifest head(ObjectName version) {
    return attempts.read(ObjectsGrpc.getHeadMethod(), version);
  }

  /** Writes a version to a stream, as {@link #get(String, String, OutputStream)} does. */
  public Manifest get(ObjectName version, OutputStream target) throws IOException {
    return new BlobDownload(channel, version.getBucket(), version.getKey())
        .ofVersion(version.getVersionId())
        .whole(target);
  }

  /** One page of current versions, with keys rolled up at a delimiter. */
  public Listing listObjects(ListRequest request) {
    return attempts.read(ObjectsGrpc.getListObjectsMethod(), request);
  }

  /** One page of versions and delete markers, by key and then newest first. */
  public Listing listVersions(ListRequest request) {
    return attempts.read(ObjectsGrpc.getListVersionsMethod(), request);
  }

  /** Calls the action for every version and delete marker under a prefix, page by page. */
  public void forEachVersion(String bucket, String prefix, Consumer<ListedVersion> action) {
    ListRequest.Builder request = ListRequest.newBuilder().setBucket(bucket).setPrefix(prefix);
    Listing page;
    do {
      page = listVersions(request.build());
      page.getObjectsList().forEach(action);
      request.setAfterKey(page.getNextKey()).setAfterId(page.getNextId());
    } while (page.getMore());
  }

  /** Copies an object without moving its bytes, and returns the copy's manifest. */
  public Manifest copy(CopyObject request) {
    return attempts.writeOnce(ObjectsGrpc.getCopyMethod(), request).getManifest();
  }

  /** Deletes up to 1,000 objects or versions. Check the error code of each result. */
  public List<DeletedObject> deleteAll(DeleteObjects request) {
    return attempts.writeOnce(ObjectsGrpc.getDeleteMethod(), request).getDeletedList();
  }

  /**
   * Changes keys and objects atomically, under conditions on both. Watches and key permissions work
   * as for a transaction of keys alone.
   *
   * <p>If every compare and condition holds, the success operations and the blob operations are
   * applied together; otherwise only the failure operations are. If an operation fails, nothing is
   * applied. A blob operation is a put of up to 64 KiB, a copy, a deletion, or the completion of an
   * upload. A transaction has at most 128 of them, and 128 conditions.
   *
   * <pre>{@code
   * ObjectTransaction.Builder publish = ObjectTransaction.newBuilder();
   * publish.getKeysBuilder().addSuccessBuilder().getRequestPutBuilder()
   *     .setKey(ByteString.copyFromUtf8("/backups/latest"))
   *     .setValue(ByteString.copyFromUtf8("db.tar"));
   * publish.addConditionsBuilder().setBucket("backups").setKey("db.tar")
   *     .getConditionsBuilder().addIfNoneMatch("*");
   * publish.addOperationsBuilder().setCompleteUpload(MultipartUploads.completion(upload, parts));
   * boolean isPublished = client.blobs().transact(publish.build()).getSucceeded();
   * }</pre>
   *
   * @return {@code succeeded} is false if a condition did not hold
   */
  public TransactionResult transact(ObjectTransaction request) {
    return attempts.writeOnce(ObjectsGrpc.getTransactMethod(), request);
  }

  /**
   * Returns the API for multipart uploads, which have no overall time limit and can send parts in
   * parallel.
   */
  public MultipartUploads uploads() {
    return uploads;
  }

  /** Not for applications: the calls behind the command line's resumable uploads and imports. */
  public Transfers transfers() {
    return transfers;
  }
}
