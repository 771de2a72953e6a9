package dev.trivet.api.s3.http;

import dev.trivet.api.s3.errors.S3Error;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Streams a {@code multipart/form-data} body (RFC 7578) as S3's POST upload uses it: text fields,
 * then a field named {@code file}. Fields after the file are ignored.
 */
public final class FormReader {
  /** S3's limit on all that precedes the file. */
  private static final int MAX_FIELD_BYTES = 20 << 10;

  private static final int BUFFER_BYTES = 32 << 10;
  private static final Pattern BOUNDARY =
      Pattern.compile("(?i)multipart/form-data\\s*;(?:[^;]*;)?\\s*boundary=\"?([^\";]{1,70})\"?.*");
  private static final Pattern NAME = parameter("name");
  private static final Pattern FILENAME = parameter("filename");

  private final InputStream in;
  private final byte[] delimiter;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final Map<String, String> fields = new HashMap<>();
  private String filename = "";
  private int start;
  private int end;

  /** The bytes from {@code start} to here are known not to begin a delimiter. */
  private int scanned;

  private int fieldBytes;

  private FormReader(InputStream in, String boundary) {
    this.in = in;
    this.delimiter = ("\r\n--" + boundary).getBytes(StandardCharsets.ISO_8859_1);
    // The first delimiter has no line break before it.
    buffer[end++] = '\r';
    buffer[end++] = '\n';
  }

  private static Pattern parameter(String name) {
    return Pattern.compile("(?i);\\s*" + name + "=(?:\"([^\"]*)\"|([^;\\s]*))");
  }

  /** Reads a form up to the first byte of its file. */
  public static FormReader open(@Nullable String contentType, InputStream in) throws IOException {
    Matcher boundary = BOUNDARY.matcher(contentType == null ? "" : contentType);
    if (!boundary.matches()) {
      throw S3Error.PRECONDITION_FAILED.exception(
          "A POST to a bucket must have the content type multipart/form-data");
    }
    FormReader form = new FormReader(in, boundary.group(1));
    form.readFields();
    return form;
  }

  /** The text fields, by their names in lower case. */
  public Map<String, String> fields() {
    return Collections.unmodifiableMap(fields);
  }

  /** The file's name without directories; empty if the client sent none. */
  public String filename() {
    return filename;
  }

  /** The file's content. It ends only after the rest of the body has been read. */
  public InputStream file() {
    return new InputStream() {
      private boolean isEnded;

      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        int count = isEnded ? -1 : readPart(target, offset, length);
        if (count < 0 && !isEnded) {
          isEnded = true;
          in.transferTo(OutputStream.nullOutputStream());
        }
        return count;
      }
    };
  }

  private void readFields() throws IOException {
    readText();
    while (!readLine().startsWith("--")) {
      String disposition = "";
      for (String line = readLine(); !line.isEmpty(); line = readLine()) {
        if (line.toLowerCase(Locale.ROOT).startsWith("content-disposition:")) {
          disposition = line;
        }
      }
      String name = value(NAME, disposition).toLowerCase(Locale.ROOT);
      if (name.equals("file")) {
        String path = value(FILENAME, disposition);
        filename = path.substring(Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')) + 1);
        return;
      }
      if (name.isEmpty()) {
        throw S3Error.MALFORMED_POST_REQUEST.exception("A form field has no name");
      }
      if (fields.put(name, readText()) != null) {
        throw S3Error.INVALID_ARGUMENT.exception("The form has two fields named " + name);
      }
    }
    throw S3Error.INVALID_ARGUMENT.exception("POST requires exactly one file upload per request");
  }

  private static String value(Pattern parameter, String header) {
    Matcher found = parameter.matcher(header);
    return found.find() ? Objects.requireNonNullElse(found.group(1), found.group(2)) : "";
  }

  private String readText() throws IOException {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    byte[] piece = new byte[1024];
    for (int n = readPart(piece, 0, piece.length); n >= 0; n = readPart(piece, 0, piece.length)) {
      count(n);
      text.write(piece, 0, n);
    }
    return decode(text);
  }

  /** The closing delimiter's two dashes count as a line, as a line break after them is optional. */
  private String readLine() throws IOException {
    require(2);
    if (buffer[start] == '-' && buffer[start + 1] == '-') {
      start += 2;
      count(2);
      return "--";
    }
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    while (true) {
      require(1);
      count(1);
      byte b = buffer[start++];
      if (b == '\n') {
        return decode(line).strip();
      }
      line.write(b);
    }
  }

  private static String decode(ByteArrayOutputStream bytes) {
    String text = UriText.utf8(bytes.toByteArray(), bytes.size());
    if (text == null) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "The form is not UTF-8 text; give it accept-charset=\"UTF-8\"");
    }
    return text;
  }

  private void count(int bytes) {
    fieldBytes += bytes;
    if (fieldBytes > MAX_FIELD_BYTES) {
      throw S3Error.MAX_POST_PRE_DATA_LENGTH_EXCEEDED_ERROR.exception();
    }
  }

  /** Reads the current part; returns -1 once, when it has consumed the delimiter. */
  private int readPart(byte[] target, int offset, int length) throws IOException {
    require(delimiter.length);
    scanned = Math.max(scanned, start);
    while (scanned <= end - delimiter.length && !isDelimiterAt(scanned)) {
      scanned++;
    }
    if (scanned == start) {
      start += delimiter.length;
      return -1;
    }
    int count = Math.min(length, scanned - start);
    System.arraycopy(buffer, start, target, offset, count);
    start += count;
    return count;
  }

  private boolean isDelimiterAt(int at) {
    return buffer[at] == '\r'
        && Arrays.equals(buffer, at, at + delimiter.length, delimiter, 0, delimiter.length);
  }

  private void require(int bytes) throws IOException {
    if (end - start >= bytes) {
      return;
    }
    System.arraycopy(buffer, start, buffer, 0, end - start);
    end -= start;
    start = 0;
    scanned = 0;
    while (end < bytes) {
      int count = in.read(buffer, end, buffer.length - end);
      if (count < 0) {
        throw S3Error.MALFORMED_POST_REQUEST.exception();
      }
      end += count;
    }
  }
}
