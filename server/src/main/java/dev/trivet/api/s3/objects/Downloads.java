package dev.trivet.api.s3.objects;

import com.google.protobuf.ByteString;
import dev.trivet.api.blobs.ObjectRange;
import dev.trivet.api.blobs.ObjectReader;
import dev.trivet.api.blobs.Requester;
import dev.trivet.api.s3.auth.S3AuthException;
import dev.trivet.api.s3.call.ChecksumText;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.call.Transfers;
import dev.trivet.api.s3.call.Transfers.Permit;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.errors.S3Exception;
import dev.trivet.api.s3.http.Exchange;
import dev.trivet.api.s3.http.HttpDates;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.PartListing;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** GetObject, HeadObject and GetObjectAttributes. */
public final class Downloads {
  private static final Set<String> ATTRIBUTES =
      Set.of("ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize");

  /** Limits the memory of a download, whatever the extent store hands over at once. */
  private static final int PIECE_BYTES = 256 << 10;

  private Downloads() {}

  /** GetObject and HeadObject. */
  public static void get(S3Call call) {
    ObjectRange content;
    int status;
    try (ReadView view = call.view()) {
      boolean isCurrent = call.versionId().isEmpty();
      S3Action action = isCurrent ? S3Action.GET_OBJECT : S3Action.GET_OBJECT_VERSION;
      ObjectReader reader = call.reader(view, authorize(call, view, action));
      Manifest manifest = find(call, view, reader);
      boolean isModified = Preconditions.isModified(Preconditions.of(call.headers()), manifest);
      call.setHeader("ETag", ObjectHeaders.etag(manifest));
      ObjectHeaders.describeContent(call, manifest);
      if (!isModified) {
        call.respond(304);
        return;
      }
      call.setHeader("Accept-Ranges", "bytes");
      ObjectHeaders.describeProtected(call, view, manifest);
      if (isCurrent) {
        ObjectHeaders.setExpiration(
            call, ObjectHeaders.lifecycleRules(view, call.bucket()), manifest);
      }
      ByteRange range = select(call, reader, manifest);
      status = range == null || range.length() == 0 ? 200 : 206;
      if (range == null) {
        range = new ByteRange(0, manifest.getSizeBytes());
      } else if (range.length() > 0) {
        call.setHeader("Content-Range", range.toHeader(manifest.getSizeBytes()));
      }
      if (call.exchange().method().equals("HEAD")) {
        call.exchange().begin(status, range.length());
        return;
      }
      content = reader.range(call.bucket(), manifest, range.offset(), range.length());
    }
    send(call, status, content);
  }

  /** As in S3, the permission to list a key decides whether a caller learns that it is absent. */
  private static Requester authorize(S3Call call, Rows view, S3Action action) {
    try {
      return call.authorize(view, action);
    } catch (S3AuthException e) {
      if (call.versionId().isEmpty()
          && call.mayList(view, call.bucket(), call.key())
          && ObjectQueries.head(view, call.bucket(), call.key()) == null) {
        throw notFound(call);
      }
      throw e;
    }
  }

  private static S3Exception notFound(S3Call call) {
    return (call.versionId().isEmpty() ? S3Error.NO_SUCH_KEY : S3Error.NO_SUCH_VERSION)
        .exception()
        .with("Key", call.key())
        .withHeader("x-amz-delete-marker", "false");
  }

  /** Finds the version that the request names, and sets the headers that identify it. */
  private static Manifest find(S3Call call, Rows view, ObjectReader reader) {
    String versionId = call.versionId();
    Manifest manifest = reader.find(call.bucket(), call.key(), versionId);
    if (manifest == null || manifest.getIsDeleteMarker()) {
      call.hideAbsence(view, call.bucket(), call.key(), versionId);
    }
    if (manifest == null) {
      throw notFound(call);
    }
    if (manifest.getIsDeleteMarker()) {
      S3Exception error =
          versionId.isEmpty()
              ? S3Error.NO_SUCH_KEY.exception().with("Key", call.key())
              : S3Error.METHOD_NOT_ALLOWED.exception().withHeader("Allow", "DELETE");
      throw error
          .withHeader("x-amz-delete-marker", "true")
          .withHeader("x-amz-version-id", Manifests.versionId(manifest));
    }
    if (manifest.getIsVersioned()
        || reader.bucket(call.bucket()).getVersioning() != Versioning.UNVERSIONED) {
      call.setHeader("x-amz-version-id", Manifests.versionId(manifest));
    }
    call.setHeader("Last-Modified", HttpDates.format(manifest.getModifiedMillis()));
    return manifest;
  }

  /** Returns the requested range or part, or null for all, and sets the checksum that fits it. */
  private static @Nullable ByteRange select(S3Call call, ObjectReader reader, Manifest manifest) {
    String header = call.headers().get("range");
    boolean wantsChecksum = "ENABLED".equalsIgnoreCase(call.headers().get("x-amz-checksum-mode"));
    ByteRange range;
    if (call.query("partNumber") == null) {
      boolean isCurrent = Preconditions.isRangeCurrent(call.headers().get("if-range"), manifest);
      range = isCurrent ? ByteRange.ofHeader(header, manifest.getSizeBytes()) : null;
    } else if (header != null) {
      throw S3Error.INVALID_REQUEST.exception("A request cannot have both Range and partNumber");
    } else if (Multiparts.partNumber(call) > Math.max(1, manifest.getPartCount())) {
      throw S3Error.INVALID_PART_NUMBER.exception();
    } else if (manifest.getPartCount() == 0) {
      range = new ByteRange(0, manifest.getSizeBytes());
    } else {
      Part part = reader.listParts(manifest, Multiparts.partNumber(call) - 1, 1).getParts(0);
      call.setHeader("x-amz-mp-parts-count", Integer.toString(manifest.getPartCount()));
      if (wantsChecksum && manifest.hasChecksum()) {
        ChecksumText.setHeader(call, part.getChecksum(), 0);
        call.setHeader("x-amz-checksum-type", ChecksumText.type(manifest.getChecksum()));
      }
      return new ByteRange(part.getOffset(), part.getSizeBytes());
    }
    if (wantsChecksum && (range == null || range.length() == manifest.getSizeBytes())) {
      ChecksumText.setHeaders(call, manifest);
    }
    return range;
  }

  private static void send(S3Call call, int status, ObjectRange content) {
    Exchange exchange = call.exchange();
    if (content.length() <= Transfers.SMALL_BYTES) {
      List<ByteString> pieces = new ArrayList<>(1);
      content.read(pieces::add);
      exchange.respond(status, ByteString.copyFrom(pieces));
      return;
    }
    try (ExtentStorage.Hold _ = content.hold();
        Permit _ = call.backend().transfers().acquire(Transfers.Kind.LARGE_DOWNLOAD)) {
      content.read(bytes -> {
        // Not earlier, so that data which cannot be read at all gets an error response.
        if (!exchange.isResponseStarted()) {
          exchange.begin(status, content.length());
        }
        for (int at = 0; at < bytes.size(); at += PIECE_BYTES) {
          exchange.write(bytes.substring(at, Math.min(bytes.size(), at + PIECE_BYTES)));
        }
      });
      exchange.awaitSent();
    }
  }

  /** GetObjectAttributes. */
  public static void getAttributes(S3Call call) {
    Set<String> wanted =
        Arrays.stream(
                call.headers().values().getOrDefault("x-amz-object-attributes", "").split(",", -1))
            .map(String::strip)
            .collect(Collectors.toSet());
    if (!ATTRIBUTES.containsAll(wanted)) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "x-amz-object-attributes must list some of " + new TreeSet<>(ATTRIBUTES));
    }
    XmlWriter xml = XmlWriter.document("GetObjectAttributesResponse");
    try (ReadView view = call.view()) {
      S3Action action =
          call.versionId().isEmpty()
              ? S3Action.GET_OBJECT_ATTRIBUTES
              : S3Action.GET_OBJECT_VERSION_ATTRIBUTES;
      AccessRequest read = ObjectAccess.read(call, call.bucket(), call.key(), call.versionId());
      ObjectReader reader =
          call.reader(view, call.authorizeAlso(view, authorize(call, view, action), read));
      Manifest manifest = find(call, view, reader);
      if (wanted.contains("ETag")) {
        xml.add("ETag", Manifests.etag(manifest));
      }
      if (wanted.contains("Checksum") && manifest.hasChecksum()) {
        ChecksumText.add(xml.open("Checksum"), manifest.getChecksum(), manifest.getPartCount())
            .close();
      }
      if (wanted.contains("ObjectParts") && manifest.getPartCount() > 0) {
        addParts(call, reader, manifest, xml);
      }
      if (wanted.contains("StorageClass")) {
        xml.add("StorageClass", "STANDARD");
      }
      if (wanted.contains("ObjectSize")) {
        xml.add("ObjectSize", manifest.getSizeBytes());
      }
    }
    call.respond(xml);
  }

  private static void addParts(S3Call call, ObjectReader reader, Manifest manifest, XmlWriter xml) {
    long asked =
        Objects.requireNonNullElse(call.headers().count("x-amz-max-parts"), Long.MAX_VALUE);
    long marker = Objects.requireNonNullElse(call.headers().count("x-amz-part-number-marker"), 0L);
    int limit = Math.clamp(asked, 1, Multiparts.MAX_LISTED);
    int number = (int) Math.min(marker, manifest.getPartCount());
    PartListing listing = reader.listParts(manifest, number, limit);
    xml.open("ObjectParts")
        .add("PartsCount", manifest.getPartCount())
        .add("PartNumberMarker", marker)
        .add("NextPartNumberMarker", number + listing.getPartsCount())
        .add("MaxParts", limit)
        .add("IsTruncated", listing.getMore());
    for (Part part : listing.getPartsList()) {
      xml.open("Part").add("PartNumber", ++number).add("Size", part.getSizeBytes());
      ChecksumText.add(xml, part.getChecksum()).close();
    }
    xml.close();
  }
}
