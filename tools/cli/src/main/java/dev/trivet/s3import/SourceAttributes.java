package dev.trivet.s3import;

import dev.trivet.backup.storage.S3Rejection;
import dev.trivet.backup.storage.S3Request;
import dev.trivet.backup.storage.S3Response;
import dev.trivet.backup.storage.S3Xml;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.Retention;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Reads the attributes of one version. A missing header proves nothing: servers silently leave out
 * the count of tags, the retention and the legal hold if the access key may not read them. So those
 * are requested, and the server then has to deny them.
 *
 * @param head the version's headers
 * @param omitted receives what Trivet does not have
 */
record SourceAttributes(
    SourceBucket bucket, S3Request request, S3Response head, Consumer<String> omitted) {
  private static final List<String> STORED_HEADERS =
      List.of(
          "cache-control",
          "content-disposition",
          "content-encoding",
          "content-language",
          "expires");

  static boolean isEncrypted(S3Response head) {
    return !head.header("x-amz-server-side-encryption").isEmpty();
  }

  ObjectAttributes read() throws IOException {
    ObjectAttributes.Builder attributes =
        ObjectAttributes.newBuilder()
            .setContentType(head.header("content-type"))
            .putAllMetadata(head.metadata())
            .putAllTags(tags());
    for (String name : STORED_HEADERS) {
      String value = head.header(name);
      if (!value.isEmpty()) {
        attributes.putHeaders(name, value);
      }
    }
    Retention retention = retention();
    if (retention.getUntilMillis() > System.currentTimeMillis()) {
      attributes.setRetention(retention);
    }
    if (hasLegalHold()) {
      attributes.setLegalHold(true);
    }
    reportOmissions();
    return attributes.build();
  }

  private Map<String, String> tags() throws IOException {
    Map<String, String> tags = new TreeMap<>();
    try {
      String document = bucket.source().document(request, "tagging");
      // Most objects have no tags, and creating a parser costs about half as much as the request.
      boolean isEmpty = document.contains("<TagSet></TagSet>") || document.contains("<TagSet/>");
      S3Xml tagging = S3Xml.parse(isEmpty ? "" : document);
      for (S3Xml tag : tagging.child("TagSet").all("Tag")) {
        tags.put(tag.textOf("Key"), tag.textOf("Value"));
      }
    } catch (IOException e) {
      String right = bucket.hasVersions() ? "s3:GetObjectVersionTagging" : "s3:GetObjectTagging";
      throw S3Rejection.cannotRead("its tags", right, e);
    }
    if (tags.isEmpty() && head.header("x-amz-tagging-count").matches("[1-9].*")) {
      throw new IOException("cannot read its tags: the source counts some, but sends none");
    }
    return tags;
  }

  private Retention retention() throws IOException {
    String mode = head.header("x-amz-object-lock-mode");
    String until = head.header("x-amz-object-lock-retain-until-date");
    if (bucket.hasLocks() && (mode.isEmpty() || until.isEmpty())) {
      S3Xml retention = lock("retention", "retention", "s3:GetObjectRetention");
      mode = retention.textOf("Mode");
      until = retention.textOf("RetainUntilDate");
    }
    return Retention.newBuilder().setUntilMillis(S3Xml.millis(until)).setMode(modeOf(mode)).build();
  }

  static Retention.Mode modeOf(String text) {
    return text.strip().equalsIgnoreCase("COMPLIANCE")
        ? Retention.Mode.COMPLIANCE
        : Retention.Mode.GOVERNANCE;
  }

  private boolean hasLegalHold() throws IOException {
    String status = head.header("x-amz-object-lock-legal-hold");
    return (bucket.hasLocks() && status.isEmpty())
        ? lock("legal-hold", "legal hold", "s3:GetObjectLegalHold").has("Status", "ON")
        : status.equalsIgnoreCase("ON");
  }

  private S3Xml lock(String subresource, String name, String right) throws IOException {
    try {
      return S3Xml.parse(bucket.source().subresource(request, subresource));
    } catch (S3Rejection e) {
      if (e.isMissingObject()) {
        throw SourceObject.explained(e);
      }
      if (!e.isAbsence()) {
        throw S3Rejection.cannotRead("its " + name, right, e);
      }
      if (e.isUnsupported()) {
        omitted.accept("the " + name + " of objects, if any: " + e.getMessage());
      }
      return S3Xml.parse("");
    }
  }

  private void reportOmissions() {
    if (isEncrypted(head)) {
      omitted.accept("server-side encryption of objects: they are stored unencrypted");
    }
    String storageClass = head.header("x-amz-storage-class");
    if (!storageClass.isEmpty() && !storageClass.equals("STANDARD")) {
      omitted.accept("the storage class " + storageClass);
    }
    if (!head.header("x-amz-website-redirect-location").isEmpty()) {
      omitted.accept("website redirects of objects");
    }
    if (!head.header("x-amz-missing-meta").isEmpty()) {
      omitted.accept("metadata that the source cannot send as headers");
    }
  }
}
