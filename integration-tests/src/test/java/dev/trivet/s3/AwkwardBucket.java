package dev.trivet.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.parallel.Workers;
import dev.trivet.s3.SourceServer.Kind;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteMarkerEntry;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ObjectLockLegalHoldStatus;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/**
 * Fills a bucket of a source, and records what a copy must hold. That record comes from the writes,
 * because the source's listings are under test. Thread-safe.
 */
final class AwkwardBucket {
  /** The row that is imported in pages of the default size. The others get pages of ten. */
  static final String FULL_PAGES = "full-pages";

  /** The row that SeaweedFS cannot list, so that its import must fail. */
  static final String CONTROL_VERSIONS = "control-versions";

  /** The row whose parts cannot be guessed, so that its ETag changes if the source hides them. */
  private static final String UNEVEN_PARTS = "uneven-parts";

  private static final String MARKER = "marker ";

  /** A row of the table, with the servers that cannot hold such a bucket. */
  record Row(String name, Set<Kind> impossibleOn, Consumer<AwkwardBucket> fill) {}

  static final List<Row> TABLE =
      List.of(
          new Row("odd-keys", Set.of(), AwkwardBucket::oddKeys),
          new Row("odd-versions", Set.of(Kind.GARAGE), bucket -> bucket.versioned().oddKeys()),
          new Row("control-characters", Set.of(), AwkwardBucket::controlCharacters),
          new Row(
              CONTROL_VERSIONS,
              Set.of(Kind.GARAGE),
              bucket -> bucket.versioned().controlCharacters()),
          // These two store files, and reject or normalize such paths.
          new Row("dots", Set.of(Kind.MINIO, Kind.SEAWEEDFS), AwkwardBucket::dots),
          new Row("tree", Set.of(), bucket -> bucket.versioned().tree()),
          new Row("history", Set.of(Kind.GARAGE), AwkwardBucket::history),
          new Row("contents", Set.of(), AwkwardBucket::contents),
          new Row(UNEVEN_PARTS, Set.of(), AwkwardBucket::unevenParts),
          new Row("locks", Set.of(Kind.GARAGE), AwkwardBucket::locks),
          new Row(
              FULL_PAGES,
              Set.of(),
              bucket -> bucket.versioned().putNumbered("cache/https%3A%2F%2F 50% c++ ü", 1_010)));

  private final S3Client s3;
  private final Kind kind;
  private final String name;

  /** The version ids of each key, newest first. */
  private final Map<String, List<String>> written = new ConcurrentHashMap<>();

  private volatile boolean isCreated;
  private volatile boolean hasVersions;

  AwkwardBucket(S3Client s3, Kind kind, String name) {
    this.s3 = s3;
    this.kind = kind;
    this.name = name;
  }

  private AwkwardBucket versioned() {
    create();
    return enableVersioning();
  }

  private void create() {
    if (!isCreated) {
      s3.createBucket(create -> create.bucket(name));
      isCreated = true;
    }
  }

  private AwkwardBucket enableVersioning() {
    if (kind != Kind.GARAGE) {
      new SampleBucket(s3, name).setVersioning("Enabled");
      hasVersions = true;
    }
    return this;
  }

  /** More keys of each kind than a page of ten holds. */
  private void oddKeys() {
    for (String prefix : List.of("https%3A%2F%2F", "50% off ", "_c++ ü😀<&>..", "c++ 1%25/")) {
      putNumbered(prefix, 11);
    }
  }

  private void controlCharacters() {
    putNumbered("\u0001\t\n", 11);
  }

  private void dots() {
    versioned();
    putNumbered("../", 11);
    List.of("..", "two//slashes", "x/./y").forEach(key -> put(key, key));
    // Garage stores this object without the slash.
    if (kind != Kind.GARAGE) {
      put("/lead", "/lead");
    }
  }

  /** A server that walks its folders meets these keys in another order than S3's. */
  private void tree() {
    putNumbered("photos/", 23);
    List.of("photos.jpg", "photos-old", "photos.txt", "empty/").forEach(key -> put(key, ""));
    put("photos.jpg", "second");
    delete("photos.txt");
  }

  private void history() {
    create();
    put("before", "before versioning");
    put("only before", "before versioning");
    enableVersioning();
    put("before", "second");
    put("before", "third");
    for (int number = 0; number < 23; number++) {
      if (number % 5 == 3) {
        delete("long %2F+");
      } else {
        put("long %2F+", "version " + number);
      }
    }
    put("gone", "deleted");
    delete("gone");
  }

  private void contents() {
    create();
    put("unversioned", InProcessNode.randomBytes(9 << 20), _ -> {});
    enableVersioning();
    put("empty", "");
    put("text", "text ".repeat(100_000).getBytes(UTF_8), put -> put.contentType("text/plain"));
    for (int size : List.of(1_000, 400_000)) {
      put("gzip" + size, gzip(InProcessNode.randomBytes(size)), put -> put.contentEncoding("gzip"));
    }
    put(
        "described",
        new byte[1],
        put ->
            put.contentType("text/css")
                .cacheControl("no-cache")
                .contentDisposition("inline")
                .metadata(Map.of("made-by", "a test"))
                .tagging("a=b"));
    record("parts", new SampleBucket(s3, name).putInParts("parts", 5 << 20, 100));
    record("one part", new SampleBucket(s3, name).putInParts("one part", 100));
  }

  private void unevenParts() {
    versioned();
    record("parts", new SampleBucket(s3, name).putInParts("parts", (5 << 20) + 1, 100));
  }

  /** Ceph 16 does not tell the sizes of an object's parts. */
  boolean keepsEtags() {
    return kind != Kind.CEPH || !name.equals(UNEVEN_PARTS);
  }

  private void locks() {
    new SampleBucket(s3, name).fillLocked();
    hasVersions = true;
    for (String key : List.of("free", "held", "retained")) {
      record(key, s3.headObject(head -> head.bucket(name).key(key)).versionId());
    }
  }

  private void putNumbered(String prefix, int count) {
    create();
    try (Workers workers = new Workers(8)) {
      for (int number = 0; number < count; number++) {
        String key = prefix + number;
        workers.submit(() -> put(key, key));
      }
    }
  }

  private void put(String key, String content) {
    put(key, content.getBytes(UTF_8), _ -> {});
  }

  private void put(String key, byte[] content, Consumer<PutObjectRequest.Builder> attributes) {
    record(
        key,
        s3.putObject(
                put -> attributes.accept(put.bucket(name).key(key)), RequestBody.fromBytes(content))
            .versionId());
  }

  private void delete(String key) {
    s3.deleteObject(delete -> delete.bucket(name).key(key));
    if (hasVersions) {
      record(key, MARKER);
    } else {
      written.remove(key);
    }
  }

  private void record(String key, @Nullable String versionId) {
    List<String> ids = written.computeIfAbsent(key, _ -> new ArrayList<>());
    if (!hasVersions) {
      ids.clear();
    }
    ids.addFirst(hasVersions && versionId != null ? versionId : "null");
  }

  /** For each key, its versions as the source serves them, and then its delete markers. */
  Map<String, List<String>> expected() {
    Map<String, List<String>> keys = new TreeMap<>();
    written.forEach((key, ids) -> {
      List<String> versions = new ArrayList<>();
      List<String> markers = new ArrayList<>();
      for (int age = 0; age < ids.size(); age++) {
        String id = ids.get(age);
        if (id.equals(MARKER)) {
          markers.add(MARKER + age);
        } else {
          versions.add(age + " " + describe(s3, name, key, hasVersions ? id : null));
        }
      }
      versions.addAll(markers);
      keys.put(key, versions);
    });
    return keys;
  }

  /** The same of a bucket in Trivet, whose version ids rise with each version. */
  Map<String, List<String>> copyIn(S3Client trivet, String bucket) {
    List<ObjectVersion> versions = new ArrayList<>();
    List<DeleteMarkerEntry> markers = new ArrayList<>();
    for (ListObjectVersionsResponse page :
        trivet.listObjectVersionsPaginator(list -> list.bucket(bucket).encodingType("url"))) {
      versions.addAll(page.versions());
      markers.addAll(page.deleteMarkers());
    }
    Map<String, List<String>> ids = new TreeMap<>();
    versions.forEach(v -> ids.computeIfAbsent(v.key(), _ -> new ArrayList<>()).add(v.versionId()));
    markers.forEach(m -> ids.computeIfAbsent(m.key(), _ -> new ArrayList<>()).add(m.versionId()));
    Map<String, List<String>> keys = new TreeMap<>();
    for (ObjectVersion each : versions) {
      keys.computeIfAbsent(each.key(), _ -> new ArrayList<>())
          .add(
              age(ids, each.key(), each.versionId())
                  + " "
                  + describe(trivet, bucket, each.key(), each.versionId()));
    }
    for (DeleteMarkerEntry each : markers) {
      keys.computeIfAbsent(each.key(), _ -> new ArrayList<>())
          .add(MARKER + age(ids, each.key(), each.versionId()));
    }
    return keys;
  }

  private static long age(Map<String, List<String>> ids, String key, String id) {
    return ids.getOrDefault(key, List.of()).stream().filter(each -> each.compareTo(id) > 0).count();
  }

  private String describe(S3Client client, String bucket, String key, @Nullable String versionId) {
    ResponseBytes<GetObjectResponse> content =
        client.getObjectAsBytes(get -> get.bucket(bucket).key(key).versionId(versionId));
    GetObjectResponse head = content.response();
    return Arrays.<Object>asList(
            head.lastModified(),
            keepsEtags() ? head.eTag() : "",
            head.contentLength(),
            Arrays.hashCode(content.asByteArray()),
            head.contentType(),
            head.contentEncoding(),
            head.cacheControl(),
            head.contentDisposition(),
            head.metadata(),
            head.objectLockMode(),
            head.objectLockRetainUntilDate() == null
                ? null
                : head.objectLockRetainUntilDate().toEpochMilli(),
            // SeaweedFS reports OFF for a version that has never had a hold.
            head.objectLockLegalHoldStatus() == ObjectLockLegalHoldStatus.ON,
            kind == Kind.GARAGE || !name.equals("contents")
                ? List.of()
                : client
                    .getObjectTagging(get -> get.bucket(bucket).key(key).versionId(versionId))
                    .tagSet())
        .toString();
  }

  private static byte[] gzip(byte[] content) {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
      out.write(content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return compressed.toByteArray();
  }
}
