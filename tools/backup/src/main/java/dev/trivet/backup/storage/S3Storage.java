package dev.trivet.backup.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.backup.format.Retries;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.localio.FileErrors;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.SdkHttpMethod;

/**
 * Objects under a prefix of an S3 bucket. A gateway may respond with a web page or an empty 200, so
 * a response counts only if it is what S3 would send, and any other is retried.
 */
public final class S3Storage implements Storage {
  private static final int OK = 200;
  private static final int PARTIAL_CONTENT = 206;
  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final int MAX_PAGE_BYTES = 8 << 20;
  private static final ByteString PUT = ByteString.copyFromUtf8("+");
  private static final ByteString DELETED = ByteString.copyFromUtf8("-");

  /** A page of a listing, and the token of the next; empty for none. */
  private record Page(List<Entry> entries, String next) {}

  private final S3Transport connection;
  private final S3Transport.Endpoint endpoint;
  private final Retries retries;
  private final String bucket;
  private final String prefix;
  private final Object changesLock = new Object();

  /** By name: the last change of each file since the last {@link #sync()}. */
  @GuardedBy("changesLock") private DiskMap changes = new DiskMap();

  private volatile boolean hasSeenDeleteMarker;

  /**
   * Does not connect yet.
   *
   * @param prefix empty, or ending in a slash
   */
  public S3Storage(S3Transport.Endpoint endpoint, String bucket, String prefix, Retries retries) {
    this.endpoint = endpoint;
    this.bucket = bucket;
    this.prefix = prefix;
    this.retries = retries;
    this.connection = new S3Transport(endpoint, null, retries);
  }

  @Override
  public void put(String name, byte[] content) {
    var _ =
        send(
            "write",
            name,
            SdkHttpMethod.PUT,
            requestFor(name),
            content,
            response -> {
              requireSuccess(response);
              if (response.bytes(0).length > 0 || response.etag().isEmpty()) {
                throw notS3(response);
              }
              return true;
            });
    note(name, PUT);
  }

  @Override
  public byte @Nullable [] get(String name) {
    return read(name, requestFor(name), 0, MAX_FILE_BYTES);
  }

  @Override
  public byte @Nullable [] get(String name, int offset, int length) {
    String range = "bytes=" + offset + "-" + (offset + length - 1);
    return read(name, requestFor(name).withHeader("Range", range), offset, length);
  }

  private byte @Nullable [] read(String name, S3Request request, int offset, int length) {
    return send(
            "read",
            name,
            SdkHttpMethod.GET,
            request,
            null,
            response -> {
              if (response.status() == RANGE_NOT_SATISFIABLE) {
                return Optional.of(new byte[0]);
              }
              return isPresent(response)
                  ? Optional.of(contentOf(response, offset, length))
                  : Optional.<byte[]>empty();
            })
        .orElse(null);
  }

  private static byte[] contentOf(S3Response response, int offset, int length) throws IOException {
    boolean isRange = response.status() == PARTIAL_CONTENT;
    if (isWebPage(response)
        || (response.etag().isEmpty() && response.header("last-modified").isEmpty())
        || (isRange && !response.header("content-range").startsWith("bytes " + offset + "-"))) {
      throw notS3(response);
    }
    // A server may ignore the range and send the whole object.
    int start = isRange ? 0 : offset;
    byte[] content = response.bytes(start + length);
    return start == 0 && content.length <= length
        ? content
        : Arrays.copyOfRange(
            content, Math.min(start, content.length), Math.min(start + length, content.length));
  }

  @Override
  public void delete(String name) {
    var _ =
        send(
            "delete",
            name,
            SdkHttpMethod.DELETE,
            requestFor(name),
            null,
            response -> {
              // S3 responds with 204. Some servers use 200, as does a gateway that has done
              // nothing.
              if (isPresent(response) && response.status() == OK && exists(name)) {
                throw notS3(response);
              }
              if (response.header("x-amz-delete-marker").equals("true")) {
                hasSeenDeleteMarker = true;
              }
              return true;
            });
    note(name, DELETED);
  }

  private boolean exists(String name) {
    return get(name, 0, 1) != null;
  }

  @Override
  public boolean keepsDeletedFiles() {
    return hasSeenDeleteMarker;
  }

  @Override
  public void list(String directory, Consumer<Entry> visitor) {
    listFrom(directory + "/", visitor);
  }

  /** Visits the files whose names begin with this text. */
  private void listFrom(String start, Consumer<Entry> visitor) {
    String token = "";
    do {
      String sent = token;
      S3Request request =
          S3Request.of(bucket)
              .with("list-type", "2")
              .with("prefix", prefix + start)
              .with("continuation-token", sent);
      Page page =
          send(
              "list",
              start,
              SdkHttpMethod.GET,
              request,
              null,
              response -> pageOf(response, start, sent));
      page.entries().forEach(visitor);
      token = page.next();
    } while (!token.isEmpty());
  }

  private Page pageOf(S3Response response, String start, String sentToken) throws IOException {
    requireSuccess(response);
    S3Xml root = S3Xml.parse(response.text(MAX_PAGE_BYTES));
    if (root.name().equals("Error")) {
      throw new IOException(
          FileErrors.shortLine(
              "the server responded " + root.textOf("Code") + " " + root.textOf("Message")));
    }
    boolean isLast = root.has("IsTruncated", "false");
    String next = isLast ? "" : root.textOf("NextContinuationToken");
    if (!root.name().equals("ListBucketResult")
        || (!isLast && (next.isEmpty() || next.equals(sentToken)))) {
      throw notS3(response);
    }
    List<Entry> entries = new ArrayList<>();
    for (S3Xml object : root.all("Contents")) {
      String key = object.textOf("Key");
      if (!key.startsWith(prefix + start)) {
        throw notS3(response);
      }
      entries.add(
          new Entry(
              key.substring(prefix.length()),
              object.numberOf("Size"),
              S3Xml.millis(object.textOf("LastModified"))));
    }
    return new Page(entries, next);
  }

  private void note(String name, ByteString change) {
    synchronized (changesLock) {
      changes.put(ByteString.copyFromUtf8(name), change);
    }
  }

  /** A write is durable once it is acknowledged, but some servers list it only later. */
  @Override
  public void sync() {
    DiskMap taken;
    synchronized (changesLock) {
      taken = changes;
      changes = new DiskMap();
    }
    try (taken) {
      Set<String> starts = new TreeSet<>();
      taken.forEach(file -> starts.add(file.key().toStringUtf8().replaceFirst("(?s)/.*", "/")));
      starts.forEach(start -> awaitListing(start, taken));
    }
  }

  @Override
  public void sync(String name) {
    awaitListing(name, List.of(new DiskMap.Entry(ByteString.copyFromUtf8(name), PUT)));
  }

  /** Waits until a listing shows those of the changes whose names begin with this text. */
  private void awaitListing(String start, Iterable<DiskMap.Entry> expected) {
    Retries.Backoff backoff = retries.begin();
    for (String name = firstUnlisted(start, expected);
        name != null;
        name = firstUnlisted(start, expected)) {
      String problem = "its listing does not show the last change of " + name;
      if (!backoff.await(problem)) {
        throw failure("list", start, new IOException(problem));
      }
    }
  }

  private @Nullable String firstUnlisted(String start, Iterable<DiskMap.Entry> expected) {
    try (DiskMap listed = new DiskMap()) {
      listFrom(start, file -> listed.add(ByteString.copyFromUtf8(file.name())));
      for (DiskMap.Entry change : expected) {
        String name = change.key().toStringUtf8();
        boolean isListed = listed.contains(change.key());
        if (!name.startsWith(start) || isListed == change.value().equals(PUT)) {
          continue;
        }
        if (exists(name) != isListed) {
          return name;
        }
        // Another command may have written again what this one has deleted, such as its lock.
        if (!isListed) {
          throw failure(
              "write", name, new IOException("the server has accepted it, but does not have it"));
        }
      }
      return null;
    }
  }

  @Override
  public String location() {
    return "s3://" + bucket + "/" + prefix;
  }

  @Override
  public String server() {
    URI uri = endpoint.uri();
    String port = uri.getPort() < 0 ? "" : ":" + uri.getPort();
    return uri.getScheme() + "://" + uri.getHost() + port + uri.getRawPath();
  }

  @Override
  public void close() {
    connection.close();
    synchronized (changesLock) {
      changes.close();
    }
  }

  private S3Request requestFor(String name) {
    return S3Request.of(bucket + "/" + prefix + name);
  }

  private <T> T send(
      String verb,
      String name,
      SdkHttpMethod method,
      S3Request request,
      byte @Nullable [] body,
      S3Transport.Reader<T> reader) {
    try {
      return connection.send(
          method,
          request,
          body,
          response -> {
            try (response) {
              return reader.read(response);
            }
          });
    } catch (IOException e) {
      throw failure(verb, name, e);
    }
  }

  /** Throws for any error but a missing object. */
  private static boolean isPresent(S3Response response) throws IOException {
    try {
      requireSuccess(response);
      return true;
    } catch (S3Rejection e) {
      if (e.isMissingObject()) {
        return false;
      }
      throw e;
    }
  }

  private static void requireSuccess(S3Response response) throws IOException {
    if (!response.isSuccess()) {
      S3Rejection rejection = S3Rejection.of(response);
      throw rejection.hasCode() || rejection.isTransient() ? rejection : notS3(response);
    }
  }

  private static boolean isWebPage(S3Response response) {
    return response.header("content-type").startsWith("text/html");
  }

  private static IOException notS3(S3Response response) {
    return new IOException("the server responded " + response.status() + ", but not as S3 does");
  }

  private TrivetException failure(String verb, String name, IOException cause) {
    return ErrorCode.REPOSITORY_UNUSABLE.exception(
        "cannot %s %s%s at %s: %s"
            .formatted(verb, location(), name, endpoint, S3Transport.reason(cause)),
        cause);
  }
}
