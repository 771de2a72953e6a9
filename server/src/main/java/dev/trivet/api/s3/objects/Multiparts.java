package dev.trivet.api.s3.objects;

import dev.trivet.api.blobs.ContentUpload;
import dev.trivet.api.blobs.ObjectReader;
import dev.trivet.api.blobs.ObjectWriter;
import dev.trivet.api.blobs.Requester;
import dev.trivet.api.s3.auth.VerifiedBody;
import dev.trivet.api.s3.call.BodyChecks;
import dev.trivet.api.s3.call.ChecksumText;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlElement;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.Checksum.Algorithm;
import dev.trivet.proto.blobs.CompleteUpload;
import dev.trivet.proto.blobs.CompletedPart;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.LifecycleRule;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.PartListing;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.store.ReadView;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The operations on one multipart upload, except UploadPartCopy. */
public final class Multiparts {
  static final int MAX_LISTED = 1000;
  private static final int MAX_PARTS = 10_000;

  private final BodyReceiver receiver;

  public Multiparts(BodyReceiver receiver) {
    this.receiver = receiver;
  }

  /** CreateMultipartUpload. */
  public static void create(S3Call call) {
    CreateUpload.Builder create =
        CreateUpload.newBuilder()
            .setBucket(call.bucket())
            .setKey(call.key())
            .setAttributes(ObjectHeaders.attributes(call.headers()));
    Algorithm algorithm = ChecksumText.algorithm(call.headers().get("x-amz-checksum-algorithm"));
    String type = call.headers().get("x-amz-checksum-type");
    if (algorithm != Algorithm.NONE) {
      create
          .getChecksumBuilder()
          .setAlgorithm(algorithm)
          .setIsComposite(isComposite(algorithm, type));
      call.setHeader("x-amz-checksum-algorithm", algorithm.name());
      call.setHeader("x-amz-checksum-type", ChecksumText.type(create.getChecksum()));
    } else if (type != null) {
      throw S3Error.INVALID_REQUEST.exception("x-amz-checksum-type needs x-amz-checksum-algorithm");
    }
    Requester requester;
    try (ReadView view = call.view()) {
      requester = ObjectAccess.authorizePut(call, view, create.getAttributes());
    }
    Upload upload =
        call.writer(requester)
            .apply(ObjectCommand.newBuilder().setCreateUpload(create))
            .getUpload();
    call.respond(
        XmlWriter.document("InitiateMultipartUploadResult")
            .add("Bucket", call.bucket())
            .add("Key", call.key())
            .add("UploadId", upload.getUploadId()));
  }

  private static boolean isComposite(Algorithm algorithm, @Nullable String type) {
    if (type == null) {
      return algorithm != Algorithm.CRC64NVME;
    }
    return switch (type.toUpperCase(Locale.ROOT)) {
      case "COMPOSITE" -> true;
      case "FULL_OBJECT" -> false;
      default ->
          throw S3Error.INVALID_REQUEST.exception(
              "x-amz-checksum-type must be COMPOSITE or FULL_OBJECT");
    };
  }

  /** UploadPart. */
  public void putPart(S3Call call) {
    UploadName name = uploadName(call);
    int number = partNumber(call);
    long length = BodyReceiver.requireLength(call);
    BodyChecks checks = BodyChecks.of(call.headers());
    Requester requester;
    Algorithm required;
    try (ReadView view = call.view()) {
      requester = call.authorize(view, ObjectAccess.putToUpload(call, view, name));
      Upload upload = call.reader(view, requester).checkPart(name, number, Math.max(0, length));
      required = upload.getChecksum().getAlgorithm();
    }
    Algorithm algorithm = checks.algorithm() == Algorithm.NONE ? required : checks.algorithm();
    if (required != Algorithm.NONE && algorithm != required) {
      throw S3Error.INVALID_REQUEST.exception(
          "The upload was created with the checksum "
              + required
              + ", but the part has "
              + algorithm);
    }
    Part part;
    try (ContentUpload upload = call.backend().objects().receivePart(algorithm, false)) {
      VerifiedBody body = call.body();
      receiver.receive(body, length, BodyReceiver.MAX_BYTES, upload);
      checks.verify(upload.digests(), body.trailers());
      part = call.writer(requester).putPart(name, number, upload);
    }
    call.setHeader("ETag", ObjectHeaders.quoted(part.getEtag()));
    ChecksumText.setHeader(call, part.getChecksum(), 0);
    call.respond(200);
  }

  /** CompleteMultipartUpload. */
  public static void complete(S3Call call) {
    CompleteUpload.Builder complete =
        CompleteUpload.newBuilder()
            .setUpload(uploadName(call))
            .setConditions(Preconditions.of(call.headers()));
    Checksum checksum = ChecksumText.fromHeaders(call.headers().values());
    if (checksum != null) {
      complete.setChecksum(checksum);
    }
    Long size = call.headers().count("x-amz-mp-object-size");
    if (size != null) {
      complete.setSizeBytes(size);
    }
    ObjectWriter writer;
    List<LifecycleRule> rules;
    try (ReadView view = call.view()) {
      Requester requester =
          call.authorize(view, ObjectAccess.putToUpload(call, view, complete.getUpload()));
      writer =
          call.writer(
              ObjectAccess.authorizeConditions(call, view, requester, complete.getConditions()));
      rules = ObjectHeaders.lifecycleRules(view, call.bucket());
    }
    complete.addAllParts(call.readBody(BodyChecks.md5Only(call.headers()), Multiparts::parseParts));
    Manifest manifest =
        writer.apply(ObjectCommand.newBuilder().setCompleteUpload(complete)).getManifest();
    ObjectHeaders.setVersion(call, manifest);
    ObjectHeaders.setExpiration(call, rules, manifest);
    XmlWriter xml =
        XmlWriter.document("CompleteMultipartUploadResult")
            .add("Location", call.objectUrl())
            .add("Bucket", call.bucket())
            .add("Key", call.key())
            .add("ETag", ObjectHeaders.etag(manifest));
    call.respond(ChecksumText.add(xml, manifest.getChecksum(), manifest.getPartCount()));
  }

  private static List<CompletedPart> parseParts(byte[] document) {
    List<XmlElement> elements =
        XmlElement.parse(document, "CompleteMultipartUpload", "MultipartUpload").all("Part");
    if (elements.isEmpty() || elements.size() > MAX_PARTS) {
      throw XmlElement.malformed("an upload has 1 to " + MAX_PARTS + " parts");
    }
    List<CompletedPart> parts = new ArrayList<>();
    for (XmlElement element : elements) {
      CompletedPart.Builder part =
          CompletedPart.newBuilder()
              .setNumber(element.require("PartNumber").asInt())
              .setEtag(Preconditions.unquoted(element.require("ETag").text()));
      Checksum checksum = ChecksumText.fromXml(element);
      parts.add((checksum == null ? part : part.setChecksum(checksum)).build());
    }
    return parts;
  }

  /** AbortMultipartUpload. */
  public static void abort(S3Call call) {
    UploadName name = uploadName(call);
    Requester requester;
    try (ReadView view = call.view()) {
      requester = ObjectAccess.authorizeOnUpload(call, view, S3Action.ABORT_MULTIPART_UPLOAD, name);
    }
    var _ = call.writer(requester).apply(ObjectCommand.newBuilder().setAbortUpload(name));
    call.respond(204);
  }

  /** ListParts. */
  public static void listParts(S3Call call) {
    int after = call.queryCount("part-number-marker", 0);
    int limit = Math.min(call.queryCount("max-parts", MAX_LISTED), MAX_LISTED);
    XmlWriter xml =
        XmlWriter.document("ListPartsResult").add("Bucket", call.bucket()).add("Key", call.key());
    UploadName name = uploadName(call);
    PartListing listing;
    try (ReadView view = call.view()) {
      ObjectReader reader =
          call.reader(
              view,
              ObjectAccess.authorizeOnUpload(
                  call, view, S3Action.LIST_MULTIPART_UPLOAD_PARTS, name));
      S3Call.addUser(xml, "Owner", reader.bucket(call.bucket()).getOwner());
      listing = reader.listParts(name, after, Math.max(1, limit));
    }
    List<Part> parts = limit == 0 ? List.of() : listing.getPartsList();
    S3Call.addUser(xml, "Initiator", listing.getUpload().getInitiator())
        .add("UploadId", listing.getUpload().getUploadId())
        .add("StorageClass", "STANDARD")
        .add("PartNumberMarker", after)
        .add("NextPartNumberMarker", parts.isEmpty() ? 0 : parts.getLast().getNumber())
        .add("MaxParts", limit)
        .add("IsTruncated", limit > 0 && listing.getMore());
    ChecksumText.addAlgorithm(xml, listing.getUpload().getChecksum());
    for (Part part : parts) {
      xml.open("Part")
          .add("PartNumber", part.getNumber())
          .add("LastModified", XmlWriter.wholeSeconds(part.getModifiedMillis()))
          .add("ETag", ObjectHeaders.quoted(part.getEtag()))
          .add("Size", part.getSizeBytes());
      ChecksumText.add(xml, part.getChecksum()).close();
    }
    call.respond(xml);
  }

  static UploadName uploadName(S3Call call) {
    return UploadName.newBuilder()
        .setBucket(call.bucket())
        .setKey(call.key())
        .setUploadId(call.queryText("uploadId"))
        .build();
  }

  static int partNumber(S3Call call) {
    int number = call.queryCount("partNumber", 0);
    if (number < 1 || number > MAX_PARTS) {
      throw S3Error.INVALID_ARGUMENT.exception("partNumber must be from 1 to " + MAX_PARTS);
    }
    return number;
  }
}
