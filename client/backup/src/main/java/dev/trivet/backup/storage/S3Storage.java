package dev.trivet.backup.storage;

import static java.util.Objects.requireNonNull;

import dev.trivet.backup.internal.s3.S3Access;
import dev.trivet.backup.internal.s3.S3Clients;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteObjectResponse;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * Objects under a prefix of an S3 bucket. The client talks only to the given endpoint with the
 * given key: it reads no AWS profile, and never asks for instance metadata.
 */
public final class S3Storage implements Storage {
  private static final int RANGE_NOT_SATISFIABLE = 416;

  /** The server's address and the credentials. */
  public record Endpoint(URI uri, String region, String accessKeyId, String secretKey)
      implements S3Access {
    @Override
    public String toString() {
      return uri.toString();
    }
  }

  private final S3Client client;
  private final Endpoint endpoint;
  private final String bucket;
  private final String prefix;
  private volatile boolean hasSeenDeleteMarker;

  /**
   * @param prefix empty, or ending in a slash
   */
  public S3Storage(Endpoint endpoint, String bucket, String prefix) {
    this.endpoint = endpoint;
    this.bucket = bucket;
    this.prefix = prefix;
    this.client = S3Clients.create(endpoint, null, List.of());
  }

  @Override
  public void put(String name, byte[] content) {
    RequestBody body =
        RequestBody.fromContentProvider(
            () -> new ByteArrayInputStream(content), content.length, "application/octet-stream");
    // A bucket with Object Lock requires a checksum, and every S3 server knows this one.
    String md5 = Md5Utils.md5AsBase64(content);
    try {
      var _ = client.putObject(put -> put.bucket(bucket).key(prefix + name).contentMD5(md5), body);
    } catch (SdkException | UncheckedIOException e) {
      throw failure("write", name, e);
    }
  }

  @Override
  public byte @Nullable [] get(String name) {
    try {
      return client.getObject(
          get -> get.bucket(bucket).key(prefix + name),
          (response, in) -> read(in, response.contentLength(), MAX_FILE_BYTES));
    } catch (NoSuchKeyException _) {
      return null;
    } catch (SdkException | UncheckedIOException e) {
      throw failure("read", name, e);
    }
  }

  @Override
  public byte @Nullable [] get(String name, int offset, int length) {
    String range = "bytes=" + offset + "-" + (offset + length - 1);
    try {
      return client.getObject(
          get -> get.bucket(bucket).key(prefix + name).range(range),
          (response, in) -> {
            // A server may ignore the range and send the whole object.
            int start = response.contentRange() == null ? offset : 0;
            byte[] content = read(in, response.contentLength(), start + length);
            return start == 0
                ? content
                : Arrays.copyOfRange(content, Math.min(start, content.length), content.length);
          });
    } catch (NoSuchKeyException _) {
      return null;
    } catch (SdkException | UncheckedIOException e) {
      if (e instanceof S3Exception rejected && rejected.statusCode() == RANGE_NOT_SATISFIABLE) {
        return new byte[0];
      }
      throw failure("read", name, e);
    }
  }

  private static byte[] read(InputStream in, @Nullable Long announcedBytes, int limit)
      throws IOException {
    byte[] content = in.readNBytes(limit);
    // A broken connection is retried, and must not look like a damaged file.
    if (announcedBytes != null && content.length < Math.min(announcedBytes, limit)) {
      throw new EOFException("the response ended after " + content.length + " bytes");
    }
    return content;
  }

  @Override
  public void delete(String name) {
    try {
      DeleteObjectResponse response =
          client.deleteObject(delete -> delete.bucket(bucket).key(prefix + name));
      if (Boolean.TRUE.equals(response.deleteMarker())) {
        hasSeenDeleteMarker = true;
      }
    } catch (NoSuchKeyException _) {
      // Most servers report success in this case, but not all.
    } catch (SdkException | UncheckedIOException e) {
      throw failure("delete", name, e);
    }
  }

  @Override
  public boolean keepsDeletedFiles() {
    return hasSeenDeleteMarker;
  }

  @Override
  public void list(String directory, Consumer<Entry> visitor) {
    try {
      for (S3Object object :
          client
              .listObjectsV2Paginator(list -> list.bucket(bucket).prefix(prefix + directory + "/"))
              .contents()) {
        String name = object.key().substring(prefix.length());
        visitor.accept(new Entry(name, object.size(), object.lastModified().toEpochMilli()));
      }
    } catch (SdkException | UncheckedIOException e) {
      throw failure("list", directory, e);
    }
  }

  /** An S3 write is durable once it is acknowledged. */
  @Override
  public void sync() {}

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
    client.close();
  }

  private TrivetException failure(String verb, String name, RuntimeException cause) {
    return ErrorCode.REPOSITORY_UNUSABLE.exception(
        "cannot %s %s%s at %s: %s".formatted(verb, location(), name, endpoint, reason(cause)),
        cause);
  }

  /** The SDK's own texts for these failures name Java classes. */
  public static String reason(RuntimeException failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnknownHostException) {
        return "unknown host";
      }
      if (cause instanceof CertPathBuilderException) {
        return "its TLS certificate is not signed by a trusted authority";
      }
    }
    return failure instanceof UncheckedIOException io
        ? FileErrors.reason(requireNonNull(io.getCause()))
        : String.valueOf(failure.getMessage());
  }
}
