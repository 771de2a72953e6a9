package dev.trivet.api.blobs;

import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.Listing;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.PartListing;
import dev.trivet.proto.blobs.PutObject;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.state.auth.BucketAccess;
import dev.trivet.state.objects.Listings;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.ObjectWrites;
import dev.trivet.state.objects.Parts;
import dev.trivet.state.objects.Uploads;
import dev.trivet.state.objects.Versions;
import dev.trivet.store.Rows;
import org.jspecify.annotations.Nullable;

/**
 * One caller's queries on one view. Each throws BUCKET_NOT_FOUND if there is no such bucket, and
 * PERMISSION_DENIED if the caller may not read it.
 */
public final class ObjectReader {
  private final Rows rows;
  private final BucketAccess access;
  private final ExtentStorage extents;

  ObjectReader(Rows rows, BucketAccess access, ExtentStorage extents) {
    this.rows = rows;
    this.access = access;
    this.extents = extents;
  }

  public BucketRecord bucket(String name) {
    BucketRecord bucket = ObjectQueries.requireBucket(rows, name);
    access.requireRead(bucket);
    return bucket;
  }

  /** Null if the bucket has no configuration of this kind. */
  public @Nullable BucketConfig config(String bucket, BucketConfig.Kind kind) {
    return ObjectQueries.config(rows, bucket(bucket).getName(), kind);
  }

  /**
   * A version, which may be a delete marker; null if there is none.
   *
   * @param versionId empty for the latest
   * @throws TrivetException INVALID_ARGUMENT if the version id is malformed
   */
  public @Nullable Manifest find(String bucket, String key, String versionId) {
    return Versions.find(rows, bucket(bucket).getName(), key, versionId);
  }

  /**
   * A version that has content.
   *
   * @throws TrivetException OBJECT_NOT_FOUND, VERSION_NOT_FOUND, VERSION_IS_DELETE_MARKER
   */
  public Manifest head(String bucket, String key, String versionId) {
    return Versions.require(rows, bucket(bucket).getName(), key, versionId);
  }

  /**
   * A range of a version that this reader returned for the bucket. It can be read after the view is
   * closed, even if the object is deleted meanwhile.
   *
   * @throws TrivetException INVALID_RANGE unless it lies within the object
   */
  public ObjectRange range(String bucket, Manifest manifest, long offset, long length) {
    return ObjectRange.of(rows, extents, bucket, manifest, offset, length);
  }

  /** Current versions. */
  public Listing listObjects(ListRequest request) {
    var _ = bucket(request.getBucket());
    return Listings.objects(rows, request);
  }

  /** All versions and delete markers. */
  public Listing listVersions(ListRequest request) {
    var _ = bucket(request.getBucket());
    return Listings.versions(rows, request);
  }

  /** Multipart uploads in progress. */
  public Listing listUploads(ListRequest request) {
    var _ = bucket(request.getBucket());
    return Listings.uploads(rows, request);
  }

  /**
   * An upload in progress.
   *
   * @throws TrivetException UPLOAD_NOT_FOUND
   */
  public Upload upload(UploadName name) {
    var _ = bucket(name.getBucket());
    return Uploads.require(rows, name);
  }

  /**
   * The parts of an upload in progress whose numbers are above {@code after}.
   *
   * @param limit 0 for 1,000, which is also the most
   */
  public PartListing listParts(UploadName name, int after, int limit) {
    return Parts.listUploaded(rows, upload(name), after, limit);
  }

  /**
   * The parts of a completed object, without the first {@code skip}: {@code listParts(m, n - 1, 1)}
   * gives the offset and size of the nth. Empty if the object was not uploaded in parts.
   */
  public PartListing listParts(Manifest manifest, int skip, int limit) {
    return Parts.listCompleted(rows, manifest, skip, limit);
  }

  /**
   * Fails as a put would fail now, so that its bytes need not be received. Needs write access.
   *
   * @param put without content
   * @param sizeBytes the expected size, for the quota; 0 if unknown
   */
  public void checkPut(PutObject put, long sizeBytes) {
    BucketRecord bucket = ObjectQueries.requireBucket(rows, put.getBucket());
    access.requireWrite(bucket);
    ObjectWrites.checkPut(rows, bucket, put, sizeBytes);
  }

  /** The same for a part. Returns the upload, which names the checksum that the part needs. */
  public Upload checkPart(UploadName name, int number, long sizeBytes) {
    BucketRecord bucket = ObjectQueries.requireBucket(rows, name.getBucket());
    access.requireWrite(bucket);
    return Uploads.checkPart(rows, bucket, name, number, sizeBytes);
  }
}
