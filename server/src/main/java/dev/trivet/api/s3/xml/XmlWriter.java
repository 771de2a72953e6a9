package dev.trivet.api.s3.xml;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Builds a response document. Element names must be constants; all text is escaped. */
public final class XmlWriter {
  private static final String DECLARATION = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
  private static final String NAMESPACE = "http://s3.amazonaws.com/doc/2006-03-01/";
  private static final DateTimeFormatter TIMESTAMP =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private final StringBuilder out = new StringBuilder(512).append(DECLARATION);
  private final ArrayDeque<String> open = new ArrayDeque<>();

  private XmlWriter() {}

  /** Starts a document in S3's namespace. */
  public static XmlWriter document(String root) {
    return new XmlWriter().open(root, "xmlns=\"" + NAMESPACE + "\"");
  }

  /** Starts a document without a namespace, such as an error. */
  public static XmlWriter plain(String root) {
    return new XmlWriter().open(root);
  }

  /** Formats a time as S3 does in documents. */
  public static String timestamp(long epochMillis) {
    return TIMESTAMP.format(Instant.ofEpochMilli(epochMillis));
  }

  /** Formats a time in whole seconds, so that it equals the {@code Last-Modified} header. */
  public static String wholeSeconds(long epochMillis) {
    return timestamp(epochMillis - Math.floorMod(epochMillis, 1000));
  }

  public XmlWriter open(String name) {
    out.append('<').append(name).append('>');
    open.push(name);
    return this;
  }

  /** Opens an element with attributes, which must be a constant. */
  public XmlWriter open(String name, String attributes) {
    out.append('<').append(name).append(' ').append(attributes).append('>');
    open.push(name);
    return this;
  }

  public XmlWriter close() {
    out.append("</").append(open.pop()).append('>');
    return this;
  }

  public XmlWriter add(String name, String text) {
    return open(name).text(text).close();
  }

  public XmlWriter add(String name, long number) {
    return add(name, Long.toString(number));
  }

  public XmlWriter add(String name, boolean flag) {
    return add(name, Boolean.toString(flag));
  }

  /** Adds the element unless its text is null or empty. */
  public XmlWriter addIfPresent(String name, @Nullable String text) {
    return text == null || text.isEmpty() ? this : add(name, text);
  }

  /**
   * Adds character data. Like S3, it writes characters that XML 1.0 lacks as references, which
   * strict parsers reject; clients avoid them with {@code encoding-type=url}.
   */
  public XmlWriter text(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (c) {
        case '&' -> out.append("&amp;");
        case '<' -> out.append("&lt;");
        case '>' -> out.append("&gt;");
        case '"' -> out.append("&quot;");
        default -> {
          if (c < ' ' || c >= '\uFFFE') {
            out.append("&#x").append(Integer.toHexString(c)).append(';');
          } else {
            out.append(c);
          }
        }
      }
    }
    return this;
  }

  /** Closes all open elements and returns the document in UTF-8. */
  public ByteString finish() {
    while (!open.isEmpty()) {
      close();
    }
    return ByteString.copyFromUtf8(out.toString());
  }
}
