package dev.trivet.s3;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.DeleteMarkerEntry;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.Tag;

/** Fills a bucket through S3, and describes it in a form that is equal on any server. */
record SampleBucket(S3Client s3, String name) {
  static final List<String> ODD_KEYS =
      List.of(
          "a b+c",
          "100%25",
          "q?x=1&y#z",
          "<&\"'>",
          "tab\tline\nend",
          "\u0001",
          "～",
          "😀",
          "ü/ö",
          "back\\slash",
          "a-b",
          "a/b",
          " edge ");

  void put(String key, String content) {
    s3.putObject(put -> put.bucket(name).key(key), RequestBody.fromString(content));
  }

  void delete(String key) {
    s3.deleteObject(delete -> delete.bucket(name).key(key));
  }

  void setVersioning(String status) {
    s3.putBucketVersioning(
        put -> put.bucket(name).versioningConfiguration(config -> config.status(status)));
  }

  /** Returns the version id, if the server sends one. */
  @Nullable String putInParts(String key, int... sizes) {
    String id =
        s3.createMultipartUpload(
                create -> create.bucket(name).key(key).contentType("a/b").tagging("in=parts"))
            .uploadId();
    List<CompletedPart> parts = new ArrayList<>();
    for (int size : sizes) {
      int number = parts.size() + 1;
      String etag =
          s3.uploadPart(
                  part -> part.bucket(name).key(key).uploadId(id).partNumber(number),
                  RequestBody.fromBytes(InProcessNode.randomBytes(size)))
              .eTag();
      parts.add(CompletedPart.builder().partNumber(number).eTag(etag).build());
    }
    return s3.completeMultipartUpload(complete ->
            complete.bucket(name).key(key).uploadId(id).multipartUpload(all -> all.parts(parts)))
        .versionId();
  }

  /**
   * Creates the bucket with odd names, versions, delete markers, parts, attributes and settings.
   */
  void fill() {
    s3.createBucket(create -> create.bucket(name));
    put("history", "before versioning");
    setVersioning("Enabled");
    put("history", "second");
    delete("history");
    put("history", "third");
    put("gone +ü", "deleted");
    delete("gone +ü");
    ODD_KEYS.forEach(key -> put(key, key));
    put("folder/", "");
    putInParts("parts", (5 << 20) + 1, 100);
    s3.putObject(
        put ->
            put.bucket(name)
                .key("described")
                .contentType("text/css")
                .contentEncoding("gzip")
                .cacheControl("no-cache")
                .contentDisposition("inline")
                .metadata(Map.of("made-by", "a test"))
                .tagging("a=b%20c"),
        RequestBody.fromBytes(InProcessNode.randomBytes(100_000)));
    String policy =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": {"AWS": ["*"]},
          "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::%s/public/*"]}]}
        """
            .formatted(name);
    s3.putBucketPolicy(put -> put.bucket(name).policy(policy));
    s3.putBucketTagging(put ->
        put.bucket(name)
            .tagging(tags -> tags.tagSet(List.of(Tag.builder().key("team").value("web").build()))));
    LifecycleRule rule =
        LifecycleRule.builder()
            .id("old")
            .status("Enabled")
            .filter(filter -> filter.prefix("tmp/"))
            .expiration(after -> after.days(30))
            .build();
    s3.putBucketLifecycleConfiguration(
        put -> put.bucket(name).lifecycleConfiguration(config -> config.rules(rule)));
  }

  List<String> settings() {
    return List.of(
        s3.getBucketPolicy(get -> get.bucket(name))
            .policy()
            .replace(":::" + name + "/", ":::BUCKET/"),
        s3.getBucketTagging(get -> get.bucket(name)).tagSet().toString(),
        s3.getBucketLifecycleConfiguration(get -> get.bucket(name)).rules().toString(),
        s3.getBucketVersioning(get -> get.bucket(name)).statusAsString());
  }

  /** For each key, its versions in order, with their content and attributes. */
  Map<String, List<String>> versions() {
    Map<String, List<String>> keys = new TreeMap<>();
    for (ListObjectVersionsResponse page :
        s3.listObjectVersionsPaginator(list -> list.bucket(name).encodingType("url"))) {
      for (ObjectVersion each : page.versions()) {
        keys.computeIfAbsent(each.key(), _ -> new ArrayList<>()).add(describe(each));
      }
      for (DeleteMarkerEntry each : page.deleteMarkers()) {
        keys.computeIfAbsent(each.key() + " markers", _ -> new ArrayList<>())
            .add(each.isLatest() + " " + each.lastModified().getEpochSecond());
      }
    }
    return keys;
  }

  private String describe(ObjectVersion version) {
    ResponseBytes<GetObjectResponse> content =
        s3.getObjectAsBytes(
            get -> get.bucket(name).key(version.key()).versionId(version.versionId()));
    GetObjectResponse head = content.response();
    return Arrays.<Object>asList(
            version.isLatest(),
            head.lastModified(),
            head.eTag(),
            Arrays.hashCode(content.asByteArray()),
            head.contentType(),
            head.contentEncoding(),
            head.cacheControl(),
            head.contentDisposition(),
            head.metadata(),
            head.objectLockMode(),
            head.objectLockRetainUntilDate(),
            head.objectLockLegalHoldStatus(),
            s3.getObjectTagging(
                    get -> get.bucket(name).key(version.key()).versionId(version.versionId()))
                .tagSet())
        .toString();
  }

  /**
   * Creates the bucket with object lock: one object is free, one held, and one retained by the
   * default.
   */
  void fillLocked() {
    s3.createBucket(create -> create.bucket(name).objectLockEnabledForBucket(true));
    put("free", "1");
    put("held", "2");
    s3.putObjectLegalHold(put -> put.bucket(name).key("held").legalHold(hold -> hold.status("ON")));
    s3.putObjectLockConfiguration(put ->
        put.bucket(name)
            .objectLockConfiguration(config ->
                config
                    .objectLockEnabled("Enabled")
                    .rule(rule -> rule.defaultRetention(keep -> keep.mode("COMPLIANCE").days(2)))));
    put("retained", "3");
  }
}
