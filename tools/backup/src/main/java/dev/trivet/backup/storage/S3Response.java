package dev.trivet.backup.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import com.google.common.base.CharMatcher;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpResponse;

/** A response of an S3 server. Its headers remain readable after it is closed. Not thread-safe. */
public final class S3Response implements AutoCloseable {
  private static final String METADATA = "x-amz-meta-";

  private final SdkHttpResponse head;
  private final AbortableInputStream body;

  S3Response(HttpExecuteResponse response) {
    this.head = response.httpResponse();
    this.body = response.responseBody().orElseGet(AbortableInputStream::createEmpty);
  }

  public int status() {
    return head.statusCode();
  }

  public boolean isSuccess() {
    return status() / 100 == 2;
  }

  /** Empty if there is none. */
  public String header(String name) {
    return decoded(head.firstMatchingHeader(name).orElse(""));
  }

  /** The user's metadata, by lower-case name. */
  public Map<String, String> metadata() {
    Map<String, String> metadata = new TreeMap<>();
    head.forEachHeader((name, values) -> {
      String lower = name.toLowerCase(Locale.ROOT);
      if (lower.startsWith(METADATA) && !values.isEmpty()) {
        metadata.put(lower.substring(METADATA.length()), decoded(String.join(",", values)));
      }
    });
    return metadata;
  }

  /** The declared length of the body, or -1. */
  public long length() {
    return requireNonNullElse(Longs.tryParse(header("content-length")), -1L);
  }

  /** Without quotes and the mark of a weak ETag; empty if there is none. */
  public String etag() {
    return header("etag").substring(hasWeakEtag() ? 2 : 0).replace("\"", "");
  }

  /** A server or proxy weakens the ETag when it compresses or decompresses the content. */
  public boolean hasWeakEtag() {
    return header("etag").startsWith("W/");
  }

  /** The server's time in whole seconds, or ours if it does not say. */
  public Instant date() {
    return requireNonNullElse(time("date"), Instant.now().truncatedTo(ChronoUnit.SECONDS));
  }

  /** Null if the header is missing or malformed. */
  public @Nullable Instant time(String name) {
    try {
      return DateTimeFormatter.RFC_1123_DATE_TIME.parse(header(name), Instant::from);
    } catch (DateTimeParseException _) {
      return null;
    }
  }

  public InputStream body() {
    return body;
  }

  /** Reads the body. Of one that is longer than the limit, it reads one more byte. */
  public byte[] bytes(int limit) throws IOException {
    byte[] bytes = body.readNBytes(limit + 1);
    if (bytes.length > limit) {
      body.abort();
    } else if (bytes.length < length()) {
      throw new EOFException("the server's response breaks off");
    }
    return bytes;
  }

  public String text(int maxBytes) throws IOException {
    return new String(content(maxBytes), UTF_8);
  }

  /** The same without decoding it. */
  public byte[] content(int maxBytes) throws IOException {
    byte[] bytes = bytes(maxBytes);
    if (bytes.length > maxBytes) {
      throw new IOException("the server's response is larger than " + (maxBytes >> 10) + " KiB");
    }
    return bytes;
  }

  /** Closes the connection instead of reading the rest of the body. */
  public void abort() {
    body.abort();
  }

  @Override
  public void close() {
    try {
      body.close();
    } catch (IOException | UncheckedIOException _) {
      body.abort();
    }
  }

  /** The HTTP client reads headers as Latin-1, but servers pass on the UTF-8 that a writer sent. */
  private static String decoded(String value) {
    if (CharMatcher.ascii().matchesAllOf(value)) {
      return value;
    }
    ByteString bytes = ByteString.copyFrom(value, ISO_8859_1);
    return bytes.isValidUtf8() ? bytes.toStringUtf8() : value;
  }
}
