package dev.trivet.api.s3.xml;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.api.edge.RequestMemory;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.errors.S3Exception;
import java.io.StringReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jspecify.annotations.Nullable;

/**
 * An element of a request document, without its namespace and attributes. Accessors throw {@code
 * MalformedXML} if the document does not have the expected shape.
 *
 * @param text the character data directly inside, not trimmed
 */
public record XmlElement(String name, String text, List<XmlElement> children) {
  /** Fits a multi-object delete of 1,000 long keys, or a list of 10,000 parts with checksums. */
  public static final int MAX_DOCUMENT_BYTES = 2 << 20;

  /** Precedes the reason in the message of {@link #malformed}. */
  public static final String MALFORMED = "The XML is not valid: ";

  private static final int MAX_ELEMENTS = 50_000;
  private static final int MAX_DEPTH = 16;

  /** The parser keeps each distinct name, also those of attributes. */
  private static final int PARSER_BYTES_PER_BYTE = 16;

  /** Parses a document whose root element must have one of the given names. */
  public static XmlElement parse(byte[] document, String... rootNames) {
    if (document.length > MAX_DOCUMENT_BYTES) {
      throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.exception();
    }
    return RequestMemory.PROCESS.parse(
        (long) document.length * PARSER_BYTES_PER_BYTE, () -> decode(document, rootNames));
  }

  private static XmlElement decode(byte[] document, String... rootNames) {
    // Decoded here, as the JDK's parser prints encoding errors to stderr.
    ByteString bytes = UnsafeByteOperations.unsafeWrap(document);
    if (!bytes.isValidUtf8()) {
      throw malformed("the document is not valid UTF-8");
    }
    String text = bytes.toStringUtf8();
    text = (text.startsWith("\uFEFF") ? text.substring(1) : text).stripLeading();
    // Rejected here, as the parser scans a DTD even when told not to support it.
    if (text.contains("<!DOCTYPE")) {
      throw malformed("a DTD is not allowed");
    }
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    // These limits also count the likes of &quot;, which a list of 10,000 ETags is full of.
    factory.setProperty("jdk.xml.maxGeneralEntitySizeLimit", MAX_DOCUMENT_BYTES);
    factory.setProperty("jdk.xml.totalEntitySizeLimit", MAX_DOCUMENT_BYTES);
    try {
      XmlElement root = read(factory.createXMLStreamReader(new StringReader(text)));
      if (!List.of(rootNames).contains(root.name)) {
        throw malformed("the root element must be " + rootNames[0]);
      }
      return root;
    } catch (XMLStreamException _) {
      throw S3Error.MALFORMED_XML.exception();
    }
  }

  private record Open(String name, StringBuilder text, List<XmlElement> children) {
    Open(String name) {
      this(name, new StringBuilder(), new ArrayList<>());
    }
  }

  private static XmlElement read(XMLStreamReader reader) throws XMLStreamException {
    ArrayDeque<Open> open = new ArrayDeque<>();
    open.push(new Open(""));
    int elements = 0;
    while (reader.hasNext()) {
      switch (reader.next()) {
        case XMLStreamConstants.START_ELEMENT -> {
          if (++elements > MAX_ELEMENTS || open.size() > MAX_DEPTH) {
            throw malformed("the document has too many elements or levels");
          }
          open.push(new Open(reader.getLocalName()));
        }
        case XMLStreamConstants.END_ELEMENT -> {
          Open done = open.pop();
          XmlElement element =
              new XmlElement(done.name, done.text.toString(), List.copyOf(done.children));
          open.element().children.add(element);
        }
        case XMLStreamConstants.CHARACTERS, XMLStreamConstants.CDATA ->
            open.element().text.append(reader.getText());
        default -> {}
      }
    }
    return open.element().children.getFirst();
  }

  /** Returns a {@code MalformedXML} error that gives the reason. */
  public static S3Exception malformed(String reason) {
    return S3Error.MALFORMED_XML.exception(MALFORMED + reason);
  }

  /** All children with this name. */
  public List<XmlElement> all(String child) {
    return children.stream().filter(element -> element.name.equals(child)).toList();
  }

  /** The only child with this name, or null. */
  public @Nullable XmlElement find(String child) {
    List<XmlElement> found = all(child);
    if (found.size() > 1) {
      throw malformed(name + " has more than one " + child);
    }
    return found.isEmpty() ? null : found.getFirst();
  }

  /** The only child with this name. */
  public XmlElement require(String child) {
    XmlElement found = find(child);
    if (found == null) {
      throw malformed(name + " has no " + child);
    }
    return found;
  }

  /** The text of the only child with this name, or null. */
  public @Nullable String textOf(String child) {
    XmlElement found = find(child);
    return found == null ? null : found.text;
  }

  /** Rejects other children, so that a misspelled or unsupported setting is not ignored. */
  public XmlElement allowOnly(String... names) {
    List<String> allowed = List.of(names);
    for (XmlElement child : children) {
      if (!allowed.contains(child.name)) {
        throw malformed(name + " cannot contain " + child.name);
      }
    }
    return this;
  }

  /** The text without surrounding white space. */
  public String token() {
    return text.strip();
  }

  public long asLong() {
    try {
      return Long.parseLong(token());
    } catch (NumberFormatException _) {
      throw malformed(name + " must be an integer");
    }
  }

  public int asInt() {
    long value = asLong();
    if (value != (int) value) {
      throw malformed(name + " is out of range");
    }
    return (int) value;
  }

  public boolean asBoolean() {
    return switch (token().toLowerCase(Locale.ROOT)) {
      case "true", "1" -> true;
      case "false", "0" -> false;
      default -> throw malformed(name + " must be true or false");
    };
  }
}
