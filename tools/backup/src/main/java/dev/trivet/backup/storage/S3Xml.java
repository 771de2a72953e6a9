package dev.trivet.backup.storage;

import com.google.common.primitives.Longs;
import java.io.IOException;
import java.io.StringReader;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** An element of a response. A missing element reads as an empty one. */
public record S3Xml(String name, String text, List<S3Xml> children) {
  private static final S3Xml MISSING = new S3Xml("", "", List.of());
  private static final int MAX_DEPTH = 16;
  private static final int MAX_CHILDREN = 100_000;

  /**
   * XML forbids most control characters, but servers send those of keys all the same. They pass the
   * parser as processing instructions.
   */
  private static final Pattern FORBIDDEN =
      Pattern.compile(
          "[\\x00-\\x08\\x0b\\x0c\\x0e-\\x1f\\ufffe\\uffff]"
              + "|&#(?:x0*([01]?\\p{XDigit})|0*([12]?\\d|3[01]));");

  private static final String CHARACTER = "character";

  /** Returns the root element, which is empty if the document is. */
  public static S3Xml parse(String document) throws IOException {
    int start = document.indexOf('<');
    if (document.isBlank()) {
      return MISSING;
    }
    try {
      if (start < 0 || document.contains("<!DOCTYPE")) {
        throw new XMLStreamException("it has no element, or a DTD");
      }
      try {
        return read(document.substring(start));
      } catch (XMLStreamException _) {
        return read(FORBIDDEN.matcher(document.substring(start)).replaceAll(S3Xml::escaped));
      }
    } catch (XMLStreamException e) {
      throw new IOException("the server's response is not S3's XML", e);
    }
  }

  private static String escaped(MatchResult match) {
    int character =
        match.group(1) != null
            ? Integer.parseInt(match.group(1), 16)
            : match.group(2) != null ? Integer.parseInt(match.group(2)) : match.group().charAt(0);
    return Matcher.quoteReplacement("<?" + CHARACTER + " " + character + "?>");
  }

  private static S3Xml read(String document) throws XMLStreamException {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    // These limits also count the likes of &quot;, and without a DTD nothing can expand.
    factory.setProperty("jdk.xml.maxGeneralEntitySizeLimit", 0);
    factory.setProperty("jdk.xml.totalEntitySizeLimit", 0);
    XMLStreamReader reader = factory.createXMLStreamReader(new StringReader(document));
    reader.nextTag();
    return element(reader, 1);
  }

  private static S3Xml element(XMLStreamReader reader, int depth) throws XMLStreamException {
    String name = reader.getLocalName();
    StringBuilder text = new StringBuilder();
    List<S3Xml> children = new ArrayList<>();
    while (reader.next() != XMLStreamConstants.END_ELEMENT) {
      if (reader.isStartElement()) {
        if (depth == MAX_DEPTH || children.size() == MAX_CHILDREN) {
          throw new XMLStreamException("it has too many elements or levels");
        }
        children.add(element(reader, depth + 1));
      } else if (reader.isCharacters()) {
        text.append(reader.getText());
      } else if (reader.getEventType() == XMLStreamConstants.PROCESSING_INSTRUCTION
          && reader.getPITarget().equals(CHARACTER)
          && reader.getPIData().matches("[0-9]{1,5}")) {
        text.append((char) Integer.parseInt(reader.getPIData()));
      }
    }
    return new S3Xml(name, text.toString(), children);
  }

  public List<S3Xml> all(String child) {
    return children.stream().filter(element -> element.name.equals(child)).toList();
  }

  /** The first child of this name. */
  public S3Xml child(String child) {
    for (S3Xml element : children) {
      if (element.name.equals(child)) {
        return element;
      }
    }
    return MISSING;
  }

  public String textOf(String child) {
    return child(child).text;
  }

  /** Whether a child has this text, whatever its case and the space around it. */
  public boolean has(String child, String value) {
    return textOf(child).strip().equalsIgnoreCase(value);
  }

  /** The number in a child; 0 if there is none. */
  public long numberOf(String child) throws IOException {
    String number = textOf(child).strip();
    Long value = Longs.tryParse(number.isEmpty() ? "0" : number);
    if (value == null || value < 0) {
      throw new IOException("the server sent '" + number + "' as " + child);
    }
    return value;
  }

  /** A time in ISO 8601 as milliseconds since the epoch; 0 if the text is empty. */
  public static long millis(String time) throws IOException {
    try {
      return time.isBlank() ? 0 : OffsetDateTime.parse(time.strip()).toInstant().toEpochMilli();
    } catch (DateTimeParseException | ArithmeticException e) {
      throw new IOException("the server sent '" + time + "' as a time", e);
    }
  }
}
