package dev.trivet.api.s3.buckets;

import com.google.protobuf.ByteString;
import dev.trivet.api.blobs.ObjectReader;
import dev.trivet.api.s3.call.ChecksumText;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.call.Transfers;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.http.UriText;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.ListedVersion;
import dev.trivet.proto.blobs.Listing;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.store.ReadView;
import java.util.Base64;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** One page of a listing of objects, versions or multipart uploads. */
public final class ListOperations {
  private static final int MAX_LISTED = 1000;

  private final S3Call call;
  private final XmlWriter xml;
  private final boolean isUrlEncoded;
  private final int limit;
  private String owner = "";

  private ListOperations(S3Call call, String root, String limitParameter) {
    String encoding = call.query("encoding-type");
    if (encoding != null && !encoding.equals("url")) {
      throw S3Error.INVALID_ARGUMENT.exception("encoding-type must be url");
    }
    this.call = call;
    this.xml = XmlWriter.document(root);
    this.isUrlEncoded = encoding != null;
    this.limit = call.queryCount(limitParameter, MAX_LISTED);
  }

  /** ListObjects and ListObjectsV2. */
  public static void listObjects(S3Call call) {
    new ListOperations(call, "ListBucketResult", "max-keys").run(ListOperations::objects);
  }

  private void run(Consumer<ListOperations> listing) {
    try (Transfers.Permit _ = call.backend().transfers().acquire(Transfers.Kind.LISTING)) {
      listing.accept(this);
    }
  }

  private void objects() {
    xml.add("Name", call.bucket()).add("MaxKeys", limit);
    switch (call.queryText("list-type")) {
      case "", "1" -> objectsV1();
      case "2" -> objectsV2();
      default -> throw S3Error.INVALID_ARGUMENT.exception("list-type must be 2");
    }
  }

  private void objectsV1() {
    String marker = call.queryText("marker");
    Listing listing = fetch(S3Action.LIST_BUCKET, marker, "", ObjectReader::listObjects);
    addName("Marker", marker);
    if (listing.getMore()) {
      addName("NextMarker", listing.getNextKey());
    }
    listing.getObjectsList().forEach(object -> addEntry("Contents", object, true).close());
    respond(listing);
  }

  private void objectsV2() {
    String token = call.query("continuation-token");
    String startAfter = call.queryText("start-after");
    String after = token == null || token.isEmpty() ? startAfter : decodeToken(token);
    Listing listing = fetch(S3Action.LIST_BUCKET, after, "", ObjectReader::listObjects);
    xml.add("KeyCount", listing.getObjectsCount() + listing.getCommonPrefixesCount());
    if (token != null) {
      xml.add("ContinuationToken", token);
    }
    if (!startAfter.isEmpty()) {
      addName("StartAfter", startAfter);
    }
    if (listing.getMore()) {
      byte[] next = listing.getNextKeyBytes().toByteArray();
      xml.add(
          "NextContinuationToken", Base64.getUrlEncoder().withoutPadding().encodeToString(next));
    }
    boolean withOwner = Boolean.parseBoolean(call.query("fetch-owner"));
    listing.getObjectsList().forEach(object -> addEntry("Contents", object, withOwner).close());
    respond(listing);
  }

  private static String decodeToken(String token) {
    try {
      ByteString key = ByteString.copyFrom(Base64.getUrlDecoder().decode(token));
      if (key.isValidUtf8()) {
        return key.toStringUtf8();
      }
    } catch (IllegalArgumentException _) {
      // Reported below.
    }
    throw S3Error.INVALID_ARGUMENT.exception("The continuation token is not valid");
  }

  /** ListObjectVersions. */
  public static void listVersions(S3Call call) {
    new ListOperations(call, "ListVersionsResult", "max-keys").run(ListOperations::versions);
  }

  private void versions() {
    String key = call.queryText("key-marker");
    String version = call.queryText("version-id-marker");
    if (key.isEmpty() && !version.isEmpty()) {
      throw S3Error.INVALID_ARGUMENT.exception("version-id-marker needs key-marker");
    }
    Listing listing =
        fetch(S3Action.LIST_BUCKET_VERSIONS, key, version, ObjectReader::listVersions);
    xml.add("Name", call.bucket()).add("MaxKeys", limit);
    addName("KeyMarker", key).add("VersionIdMarker", version);
    if (listing.getMore()) {
      addName("NextKeyMarker", listing.getNextKey())
          .addIfPresent("NextVersionIdMarker", listing.getNextId());
    }
    for (ListedVersion listed : listing.getObjectsList()) {
      addEntry(listed.getManifest().getIsDeleteMarker() ? "DeleteMarker" : "Version", listed, true)
          .add("VersionId", Manifests.versionId(listed.getManifest()))
          .add("IsLatest", listed.getIsLatest())
          .close();
    }
    respond(listing);
  }

  /** ListMultipartUploads. */
  public static void listUploads(S3Call call) {
    new ListOperations(call, "ListMultipartUploadsResult", "max-uploads")
        .run(ListOperations::uploads);
  }

  private void uploads() {
    String key = call.queryText("key-marker");
    String id = key.isEmpty() ? "" : call.queryText("upload-id-marker");
    Listing listing =
        fetch(S3Action.LIST_BUCKET_MULTIPART_UPLOADS, key, id, ObjectReader::listUploads);
    xml.add("Bucket", call.bucket()).add("MaxUploads", limit);
    addName("KeyMarker", key).add("UploadIdMarker", id);
    addName("NextKeyMarker", listing.getNextKey()).add("NextUploadIdMarker", listing.getNextId());
    for (Upload upload : listing.getUploadsList()) {
      xml.open("Upload");
      addName("Key", upload.getKey())
          .add("UploadId", upload.getUploadId())
          .add("Initiated", XmlWriter.timestamp(upload.getCreatedMillis()))
          .add("StorageClass", "STANDARD");
      S3Call.addUser(xml, "Initiator", upload.getInitiator());
      S3Call.addUser(xml, "Owner", owner);
      ChecksumText.addAlgorithm(xml, upload.getChecksum()).close();
    }
    respond(listing);
  }

  /** Reads the page, and writes the elements that all listings have. */
  private Listing fetch(
      S3Action action,
      String afterKey,
      String afterId,
      BiFunction<ObjectReader, ListRequest, Listing> query) {
    ListRequest request =
        ListRequest.newBuilder()
            .setBucket(call.bucket())
            .setPrefix(call.queryText("prefix"))
            .setDelimiter(call.queryText("delimiter"))
            .setAfterKey(afterKey)
            .setAfterId(afterId)
            .setLimit(Math.min(limit, MAX_LISTED))
            .build();
    AccessRequest access =
        call.access(action)
            .with("s3:prefix", request.getPrefix())
            .with("s3:delimiter", request.getDelimiter());
    if (action != S3Action.LIST_BUCKET_MULTIPART_UPLOADS) {
      access = access.with("s3:max-keys", Integer.toString(request.getLimit()));
    }
    Listing listing;
    try (ReadView view = call.view()) {
      ObjectReader reader = call.reader(view, call.authorize(view, access));
      owner = reader.bucket(call.bucket()).getOwner();
      listing = limit == 0 ? Listing.getDefaultInstance() : query.apply(reader, request);
    }
    addName("Prefix", request.getPrefix());
    if (!request.getDelimiter().isEmpty()) {
      addName("Delimiter", request.getDelimiter());
    }
    xml.addIfPresent("EncodingType", call.query("encoding-type"))
        .add("IsTruncated", listing.getMore());
    return listing;
  }

  /** Leaves the entry's element open. */
  private XmlWriter addEntry(String element, ListedVersion listed, boolean withOwner) {
    Manifest manifest = listed.getManifest();
    xml.open(element);
    addName("Key", listed.getKey())
        .add("LastModified", XmlWriter.wholeSeconds(manifest.getModifiedMillis()));
    if (!manifest.getIsDeleteMarker()) {
      xml.add("ETag", '"' + Manifests.etag(manifest) + '"')
          .add("Size", manifest.getSizeBytes())
          .add("StorageClass", "STANDARD");
      ChecksumText.addAlgorithm(xml, manifest.getChecksum());
    }
    return withOwner ? S3Call.addUser(xml, "Owner", owner) : xml;
  }

  private void respond(Listing listing) {
    for (String prefix : listing.getCommonPrefixesList()) {
      xml.open("CommonPrefixes");
      addName("Prefix", prefix).close();
    }
    call.respond(xml);
  }

  private XmlWriter addName(String element, String name) {
    return xml.add(element, isUrlEncoded ? UriText.encodePath(name) : name);
  }
}
