package dev.trivet.api.s3.objects;

import dev.trivet.api.blobs.ObjectRange;
import dev.trivet.api.blobs.ObjectReader;
import dev.trivet.api.blobs.Requester;
import dev.trivet.api.s3.call.ChecksumText;
import dev.trivet.api.s3.call.RequestHeaders;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.http.HeaderText;
import dev.trivet.api.s3.http.UriText;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.Checksum.Algorithm;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.LifecycleRule;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.state.objects.ObjectConditions;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import java.util.List;
import java.util.Locale;

/** CopyObject and UploadPartCopy. Both share the source's extents instead of moving bytes. */
public final class Copies {
  /** The header that turns a PUT into a copy. */
  public static final String SOURCE = "x-amz-copy-source";

  private static final String SOURCE_VERSION = "x-amz-copy-source-version-id";
  private static final String VERSION_QUERY = "?versionId=";

  private static final int MAX_ATTEMPTS = 8;

  private Copies() {}

  /** CopyObject. It starts again if the source is replaced between authorization and apply. */
  public static void copy(S3Call call) {
    CopyObject requested = parse(call).build();
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      Plan plan = plan(call, requested, attempt > 0);
      try {
        respond(
            call,
            plan,
            call.writer(plan.requester())
                .apply(ObjectCommand.newBuilder().setCopy(plan.command())));
        return;
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.PRECONDITION_FAILED
            || !plan.command().getSourceConditions().hasVersionIs()) {
          throw e;
        }
      }
    }
    throw S3Error.SLOW_DOWN.exception("The source of the copy keeps changing. Try again");
  }

  /** An authorized copy. */
  private record Plan(Requester requester, CopyObject command, List<LifecycleRule> rules) {}

  /**
   * Authorizes a copy with the tags that it will store. Where a policy or a new checksum depends on
   * the source, the command is pinned to the version that was seen.
   *
   * @param isRetry whether a condition has failed in apply, which may have been the client's own
   */
  private static Plan plan(S3Call call, CopyObject requested, boolean isRetry) {
    CopyObject.Builder copy = requested.toBuilder();
    ObjectName source = copy.getSource();
    Algorithm algorithm = ChecksumText.algorithm(call.headers().get("x-amz-checksum-algorithm"));
    Requester requester;
    List<LifecycleRule> rules;
    ObjectRange toDigest = null;
    try (ReadView view = call.view()) {
      Requester reading = authorizeSource(call, view, source);
      ObjectReader reader = call.reader(view, reading);
      Manifest manifest = requireSource(call, view, reader, source);
      if (!copy.getReplaceTags()) {
        copy.getAttributesBuilder().clearTags().putAllTags(manifest.getTagsMap());
        if (manifest.getTagsCount() > 0) {
          S3Action getTags =
              source.getVersionId().isEmpty()
                  ? S3Action.GET_OBJECT_TAGGING
                  : S3Action.GET_OBJECT_VERSION_TAGGING;
          reading = call.authorizeAlso(view, reading, read(call, source).withAction(getTags));
        }
      }
      AccessRequest put =
          withSource(call.access(S3Action.PUT_OBJECT), source)
              .with("s3:x-amz-metadata-directive", copy.getReplaceMetadata() ? "REPLACE" : "COPY");
      requester = ObjectAccess.authorizePut(call, view, put, copy.getAttributes()).with(reading);
      requester = ObjectAccess.authorizeConditions(call, view, requester, copy.getConditions());
      if (isRetry) {
        ObjectConditions.check(copy.getSourceConditions(), manifest);
        ObjectConditions.check(
            copy.getConditions(), ObjectQueries.head(view, call.bucket(), call.key()));
      }
      if (hasPolicy(view, source.getBucket()) || hasPolicy(view, call.bucket())) {
        // Tags change without a new version, so the command carries those that were authorized.
        copy.setReplaceTags(true).getSourceConditionsBuilder().setVersionIs(manifest.getVersion());
      }
      rules = ObjectHeaders.lifecycleRules(view, call.bucket());
      Checksum stored = manifest.getChecksum();
      if (algorithm != Algorithm.NONE
          && (stored.getAlgorithm() != algorithm || stored.getIsComposite())) {
        toDigest = reader.range(source.getBucket(), manifest, 0, manifest.getSizeBytes());
        copy.getSourceConditionsBuilder().setVersionIs(manifest.getVersion());
      }
    }
    if (toDigest != null) {
      copy.setChecksum(toDigest.checksum(algorithm));
    }
    return new Plan(requester, copy.build(), rules);
  }

  private static boolean hasPolicy(Rows view, String bucket) {
    return ObjectQueries.requireBucket(view, bucket).getPolicyVersion() != 0;
  }

  private static void respond(S3Call call, Plan plan, ObjectResult result) {
    Manifest manifest = result.getManifest();
    ObjectHeaders.setVersion(call, manifest);
    ObjectHeaders.setExpiration(call, plan.rules(), manifest);
    setSourceVersion(call, plan.command().getSource(), result.getSourceVersionId());
    XmlWriter xml =
        XmlWriter.document("CopyObjectResult")
            .add("LastModified", XmlWriter.wholeSeconds(manifest.getModifiedMillis()))
            .add("ETag", ObjectHeaders.etag(manifest));
    call.respond(ChecksumText.add(xml, manifest.getChecksum(), manifest.getPartCount()));
  }

  private static CopyObject.Builder parse(S3Call call) {
    RequestHeaders headers = call.headers();
    CopyObject.Builder copy =
        CopyObject.newBuilder()
            .setBucket(call.bucket())
            .setKey(call.key())
            .setSource(source(call))
            .setConditions(Preconditions.of(headers))
            .setSourceConditions(Preconditions.ofCopySource(headers))
            .setAttributes(ObjectHeaders.attributes(headers))
            .setReplaceMetadata(isReplace(headers, "x-amz-metadata-directive"))
            .setReplaceTags(isReplace(headers, "x-amz-tagging-directive"));
    if (headers.get("x-amz-copy-source-range") != null) {
      throw S3Error.INVALID_ARGUMENT.exception("Only a part can be copied from a range");
    }
    ObjectName self = ObjectName.newBuilder().setBucket(call.bucket()).setKey(call.key()).build();
    if (copy.getSource().equals(self)
        && !copy.getReplaceMetadata()
        && !copy.getReplaceTags()
        && headers.get("x-amz-checksum-algorithm") == null
        && headers.get("x-amz-storage-class") == null) {
      throw S3Error.INVALID_REQUEST.exception(
          "An object cannot be copied to itself without changing its metadata");
    }
    return copy;
  }

  private static boolean isReplace(RequestHeaders headers, String name) {
    return switch (headers.values().getOrDefault(name, "COPY").toUpperCase(Locale.ROOT)) {
      case "COPY" -> false;
      case "REPLACE" -> true;
      default -> throw S3Error.INVALID_ARGUMENT.exception(name + " must be COPY or REPLACE");
    };
  }

  /** UploadPartCopy. */
  public static void copyPart(S3Call call) {
    ObjectName source = source(call);
    UploadName name = Multiparts.uploadName(call);
    int number = Multiparts.partNumber(call);
    Requester requester;
    ObjectRange content;
    Upload upload;
    try (ReadView view = call.view()) {
      AccessRequest put = withSource(ObjectAccess.putToUpload(call, view, name), source);
      requester = call.authorize(view, put).with(authorizeSource(call, view, source));
      ObjectReader reader = call.reader(view, requester);
      Manifest manifest = requireSource(call, view, reader, source);
      if (!Preconditions.isModified(Preconditions.ofCopySource(call.headers()), manifest)) {
        throw S3Error.PRECONDITION_FAILED.exception();
      }
      ByteRange range =
          ByteRange.ofCopySource(
              call.headers().get("x-amz-copy-source-range"), manifest.getSizeBytes());
      if (range.length() > BodyReceiver.MAX_BYTES) {
        throw S3Error.ENTITY_TOO_LARGE.exception("A part has at most 5 GiB");
      }
      upload = reader.checkPart(name, number, range.length());
      content = reader.range(source.getBucket(), manifest, range.offset(), range.length());
      setSourceVersion(call, source, Manifests.versionId(manifest));
    }
    Part part =
        call.writer(requester).copyPart(name, number, content, upload.getChecksum().getAlgorithm());
    XmlWriter xml =
        XmlWriter.document("CopyPartResult")
            .add("LastModified", XmlWriter.wholeSeconds(part.getModifiedMillis()))
            .add("ETag", ObjectHeaders.quoted(part.getEtag()));
    call.respond(ChecksumText.add(xml, part.getChecksum()));
  }

  private static ObjectName source(S3Call call) {
    String header = HeaderText.encode(call.headers().values().getOrDefault(SOURCE, ""));
    int query = header.lastIndexOf(VERSION_QUERY);
    String path = UriText.decodePath(query < 0 ? header : header.substring(0, query));
    int start = path.startsWith("/") ? 1 : 0;
    int slash = path.indexOf('/', start);
    if (slash <= start || slash == path.length() - 1) {
      throw S3Error.INVALID_ARGUMENT.exception(SOURCE + " must have the form bucket/key");
    }
    return ObjectName.newBuilder()
        .setBucket(path.substring(start, slash))
        .setKey(path.substring(slash + 1))
        .setVersionId(query < 0 ? "" : header.substring(query + VERSION_QUERY.length()))
        .build();
  }

  /** The source has one spelling, without its version, so that no other can evade a Deny. */
  private static AccessRequest withSource(AccessRequest request, ObjectName source) {
    return request.with("s3:x-amz-copy-source", source.getBucket() + "/" + source.getKey());
  }

  private static AccessRequest read(S3Call call, ObjectName source) {
    return withSource(
        ObjectAccess.read(call, source.getBucket(), source.getKey(), source.getVersionId()),
        source);
  }

  private static Requester authorizeSource(S3Call call, Rows view, ObjectName source) {
    return call.authorize(view, read(call, source), "x-amz-source-expected-bucket-owner");
  }

  private static Manifest requireSource(
      S3Call call, Rows view, ObjectReader reader, ObjectName source) {
    call.hideAbsence(view, source.getBucket(), source.getKey(), source.getVersionId());
    try {
      return reader.head(source.getBucket(), source.getKey(), source.getVersionId());
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.VERSION_IS_DELETE_MARKER) {
        throw S3Error.INVALID_REQUEST.exception("The source of a copy cannot be a delete marker");
      }
      throw e;
    }
  }

  private static void setSourceVersion(S3Call call, ObjectName source, String versionId) {
    boolean isVersioned = !versionId.isEmpty() && !versionId.equals(Manifests.NULL_VERSION);
    if (isVersioned || !source.getVersionId().isEmpty()) {
      call.setHeader(SOURCE_VERSION, isVersioned ? versionId : source.getVersionId());
    }
  }
}
