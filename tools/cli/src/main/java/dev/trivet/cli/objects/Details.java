package dev.trivet.cli.objects;

import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.BucketUser;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Prints the details of a bucket or a blob. */
public record Details(Output output) {
  public void showBucket(TrivetClient client, String name) {
    BucketRecord bucket = client.blobs().bucket(name);
    output.show(() -> bucket, () -> List.of(bucket.getName()), () -> print(bucket));
  }

  private void print(BucketRecord bucket) {
    field("bucket", bucket.getName());
    field("created", Instant.ofEpochMilli(bucket.getCreatedMillis()));
    field("owner", bucket.getOwner());
    field("blobs", usage(bucket.getObjectCount(), bucket.getSizeBytes()));
    field("old versions", usage(bucket.getOldVersionCount(), bucket.getOldVersionBytes()));
    field("open uploads", usage(bucket.getUploadCount(), bucket.getUploadBytes()));
    field("dead", bucket.getDeadBytes() + " bytes");
    field("quota", bucket.getQuotaBytes() == 0 ? "none" : bucket.getQuotaBytes() + " bytes");
    field("versioning", lowerCase(bucket.getVersioning()));
    field("backup", bucket.getSkipsBackups() ? "no" : "");
    field("object lock", bucket.hasObjectLock() ? "enabled" : "");
    for (BucketUser user : bucket.getUsersList()) {
      field(
          "access",
          "%s: %s (%s)"
              .formatted(user.getWho(), user.getAccess(), user.getReason())
              .replaceAll("\\p{Cc}", " "));
    }
  }

  public void print(Manifest blob) {
    field("size", blob.getSizeBytes() + " bytes");
    field("modified", Instant.ofEpochMilli(blob.getModifiedMillis()));
    field("etag", blob.getEtag());
    field("sha256", HexFormat.of().formatHex(blob.getSha256().toByteArray()));
    field("version id", Manifests.versionId(blob));
    field("content type", blob.getContentType());
    field("parts", blob.getPartCount() == 0 ? "" : blob.getPartCount());
    if (blob.hasChecksum()) {
      Checksum checksum = blob.getChecksum();
      field(
          "checksum",
          checksum.getAlgorithm()
              + " "
              + Base64.getEncoder().encodeToString(checksum.getValue().toByteArray())
              + (checksum.getIsComposite() ? "-" + blob.getPartCount() : ""));
    }
    if (blob.hasRetention()) {
      Instant until = Instant.ofEpochMilli(blob.getRetention().getUntilMillis());
      field("retention", lowerCase(blob.getRetention().getMode()) + " until " + until);
    }
    field("legal hold", blob.getLegalHold() ? "on" : "");
    if (blob.hasImportedFrom()) {
      field(
          "imported from",
          blob.getImportedFrom().getBucket()
              + ", version "
              + blob.getImportedFrom().getVersionId());
    }
    fields("header", blob.getHeadersMap());
    fields("metadata", blob.getMetadataMap());
    fields("tag", blob.getTagsMap());
  }

  private void fields(String name, Map<String, String> values) {
    new TreeMap<>(values).forEach((key, value) -> field(name, key + "=" + value));
  }

  /** Leaves out a field that is empty. */
  private void field(String name, Object value) {
    if (!value.toString().isEmpty()) {
      output.line("%-13s %s".formatted(name, value));
    }
  }

  private static String usage(long count, long bytes) {
    return count + " (" + bytes + " bytes)";
  }

  private static String lowerCase(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
