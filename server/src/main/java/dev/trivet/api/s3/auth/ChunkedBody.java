package dev.trivet.api.s3.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.common.Digests;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the {@code aws-chunked} encoding. Chunks of any size are streamed, not buffered.
 *
 * <pre>
 * SIZE[;chunk-signature=SIGNATURE] CRLF DATA CRLF    (repeated)
 * 0[;chunk-signature=SIGNATURE] CRLF
 * NAME:VALUE CRLF                                    (each name in x-amz-trailer)
 * x-amz-trailer-signature:SIGNATURE CRLF             (if chunks are signed and there are trailers)
 * CRLF
 * </pre>
 */
final class ChunkedBody extends VerifiedBody {
  private static final String CHUNK_SIGNATURE = ";chunk-signature=";
  private static final String TRAILER_SIGNATURE = "x-amz-trailer-signature";
  private static final int MAX_LINE_BYTES = 512;
  private static final int MAX_TRAILER_LINES = 16;
  private static final int MAX_SIZE_DIGITS = 15;

  private final InputStream raw;
  private final @Nullable SignatureChain chain;
  private final Set<String> trailerNames;
  private final MessageDigest chunkDigest = Digests.sha256();
  private final Map<String, String> trailers = new TreeMap<>();

  /** The declared length less the sizes of all chunks that have started. */
  private long bytesLeftInBody;

  private long bytesLeftInChunk;
  private String chunkSignature = "";

  /**
   * @param chain null if the chunks are not signed
   */
  ChunkedBody(
      InputStream raw, long length, @Nullable SignatureChain chain, Set<String> trailerNames) {
    this.raw = raw;
    this.bytesLeftInBody = length;
    this.chain = chain;
    this.trailerNames = trailerNames;
  }

  @Override
  int decode(byte[] buffer, int offset, int length) throws IOException {
    if (bytesLeftInChunk == 0) {
      startChunk();
      if (bytesLeftInChunk == 0) {
        finish();
        return -1;
      }
    }
    int count = raw.read(buffer, offset, (int) Math.min(length, bytesLeftInChunk));
    if (count < 0) {
      throw incomplete("The body ends inside a chunk.");
    }
    if (chain != null) {
      chunkDigest.update(buffer, offset, count);
    }
    bytesLeftInChunk -= count;
    if (bytesLeftInChunk == 0) {
      if (!requireLine().isEmpty()) {
        throw malformed("A chunk is longer than its declared size.");
      }
      verifyChunk();
    }
    return count;
  }

  @Override
  public Map<String, String> trailers() {
    return Collections.unmodifiableMap(trailers);
  }

  private void startChunk() throws IOException {
    String line = requireLine();
    int semicolon = line.indexOf(';');
    String size = semicolon < 0 ? line : line.substring(0, semicolon);
    if (size.isEmpty()
        || size.length() > MAX_SIZE_DIGITS
        || !size.chars().allMatch(HexFormat::isHexDigit)) {
      throw malformed("A chunk must start with its size in hexadecimal.");
    }
    if (chain != null) {
      if (!line.startsWith(CHUNK_SIGNATURE, size.length())) {
        throw S3AuthException.wrongSignature("a chunk");
      }
      chunkSignature = line.substring(size.length() + CHUNK_SIGNATURE.length());
    }
    bytesLeftInChunk = HexFormat.fromHexDigitsToLong(size);
    if (bytesLeftInChunk > bytesLeftInBody) {
      throw incomplete("The body is longer than x-amz-decoded-content-length.");
    }
    bytesLeftInBody -= bytesLeftInChunk;
  }

  private void verifyChunk() {
    if (chain != null) {
      chain.verifyChunk(chunkDigest.digest(), chunkSignature);
    }
  }

  private void finish() throws IOException {
    verifyChunk();
    if (bytesLeftInBody != 0) {
      throw incomplete("The body is shorter than x-amz-decoded-content-length.");
    }
    readTrailers();
    String signature = trailers.remove(TRAILER_SIGNATURE);
    if (!trailers.keySet().equals(trailerNames)) {
      throw badTrailer("The trailers are not the ones that x-amz-trailer names.");
    }
    if (chain != null && (signature != null || !trailers.isEmpty())) {
      StringBuilder canonical = new StringBuilder();
      trailers.forEach((name, value) -> canonical.append(name + ":" + value + "\n"));
      chain.verifyTrailers(
          canonical.toString().getBytes(ISO_8859_1), signature == null ? "" : signature);
    }
  }

  /** Reads to the end of the body. Clients differ in where they put empty lines. */
  private void readTrailers() throws IOException {
    for (int lines = 0; lines <= MAX_TRAILER_LINES; lines++) {
      String line = readLine();
      if (line == null) {
        return;
      }
      if (!line.isEmpty()) {
        String[] pair = line.split(":", 2);
        if (pair.length != 2
            || trailers.put(pair[0].trim().toLowerCase(Locale.ROOT), pair[1].trim()) != null) {
          throw badTrailer("A trailer must have the form NAME:VALUE and appear once.");
        }
      }
    }
    throw badTrailer("More than " + MAX_TRAILER_LINES + " lines follow the last chunk.");
  }

  private String requireLine() throws IOException {
    String line = readLine();
    if (line == null) {
      throw incomplete("The body ends before its last chunk.");
    }
    return line;
  }

  /** A line without its LF or CRLF, or null at the end of the body. */
  private @Nullable String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = raw.read(); c != '\n'; c = raw.read()) {
      if (c < 0) {
        if (line.isEmpty()) {
          return null;
        }
        throw incomplete("The body ends inside a chunk header or trailer.");
      }
      if (line.length() == MAX_LINE_BYTES) {
        throw malformed("A chunk header or trailer exceeds " + MAX_LINE_BYTES + " bytes.");
      }
      line.append((char) c);
    }
    boolean hasReturn = !line.isEmpty() && line.charAt(line.length() - 1) == '\r';
    return line.substring(0, line.length() - (hasReturn ? 1 : 0));
  }

  private static S3AuthException incomplete(String message) {
    return S3AuthException.badRequest("IncompleteBody", message);
  }

  private static S3AuthException malformed(String message) {
    return S3AuthException.badRequest("InvalidRequest", message);
  }

  private static S3AuthException badTrailer(String message) {
    return S3AuthException.badRequest("MalformedTrailerError", message);
  }
}
