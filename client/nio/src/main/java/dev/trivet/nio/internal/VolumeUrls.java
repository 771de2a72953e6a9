package dev.trivet.nio.internal;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.net.URLStreamHandlerFactory;
import java.net.spi.URLStreamHandlerProvider;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the URIs of open volumes work as URLs, for reading. Thread-safe. */
public final class VolumeUrls extends URLStreamHandlerProvider {
  private static final String TOMCAT_FACTORY =
      "org.apache.catalina.webresources.TomcatURLStreamHandlerFactory";

  private static final AtomicBoolean IS_OFFERED = new AtomicBoolean();

  @Override
  public @Nullable URLStreamHandler createURLStreamHandler(String protocol) {
    return VolumeUri.SCHEME.equalsIgnoreCase(protocol) ? new Handler() : null;
  }

  /**
   * The JDK finds this provider only on the system class path. Elsewhere it needs the JVM's one
   * factory of handlers. Tomcat takes that, and has a public method to add further ones.
   */
  static void offerToTomcat() {
    if (IS_OFFERED.getAndSet(true) || isKnown()) {
      return;
    }
    try {
      Class<?> factory = Class.forName(TOMCAT_FACTORY);
      factory
          .getMethod("addUserFactory", URLStreamHandlerFactory.class)
          .invoke(factory.getMethod("getInstance").invoke(null), new VolumeUrls());
    } catch (ReflectiveOperationException | LinkageError e) {
      // Not a field: the JDK loads this class whenever a program uses any unusual URL.
      Logger log = LoggerFactory.getLogger(VolumeUrls.class);
      log.debug("trivet URLs have no handler", e);
    }
  }

  private static boolean isKnown() {
    try {
      return URI.create(VolumeUri.SCHEME + "://volume@host/").toURL() != null;
    } catch (MalformedURLException e) {
      return false;
    }
  }

  private static final class Handler extends URLStreamHandler {
    private static final Pattern AUTHORITY = Pattern.compile("//(?:([^/]*)@)?([^/]*)");

    /** The JDK's parser rejects a list of endpoints, so it gets only the path. */
    @Override
    protected void parseURL(URL url, String text, int start, int limit) {
      Matcher parts = AUTHORITY.matcher(text).region(start, limit);
      if (!parts.lookingAt()) {
        super.parseURL(url, text, start, limit);
        return;
      }
      String authority = parts.group().substring(2);
      String path = text.substring(parts.end(), limit);
      setURL(
          url,
          url.getProtocol(),
          parts.group(2),
          -1,
          authority,
          parts.group(1),
          path,
          null,
          url.getRef());
    }

    /** Comparing URLs would otherwise wait for DNS. */
    @Override
    protected @Nullable InetAddress getHostAddress(URL url) {
      return null;
    }

    @Override
    protected boolean hostsEqual(URL one, URL other) {
      return Objects.equals(one.getAuthority(), other.getAuthority());
    }

    @Override
    protected URLConnection openConnection(URL url) throws IOException {
      try {
        String text = url.toExternalForm().replaceFirst("#.*", "").replace(" ", "%20");
        return new Connection(url, VolumeProvider.installed().getPath(new URI(text)));
      } catch (URISyntaxException | IllegalArgumentException | FileSystemNotFoundException e) {
        throw new IOException(e.getMessage(), e);
      }
    }
  }

  private static final class Connection extends URLConnection {
    private final Path file;

    Connection(URL url, Path file) {
      super(url);
      this.file = file;
    }

    @Override
    public void connect() throws IOException {
      attributes();
      connected = true;
    }

    @Override
    public InputStream getInputStream() throws IOException {
      if (attributes().isDirectory()) {
        throw new FileNotFoundException(file + " is a directory");
      }
      return Files.newInputStream(file);
    }

    @Override
    public long getContentLengthLong() {
      try {
        BasicFileAttributes found = attributes();
        return found.isDirectory() ? -1 : found.size();
      } catch (IOException e) {
        return -1;
      }
    }

    @Override
    public long getLastModified() {
      try {
        return attributes().lastModifiedTime().toMillis();
      } catch (IOException e) {
        return 0;
      }
    }

    @Override
    public String getContentType() {
      return Objects.requireNonNullElse(
          guessContentTypeFromName(file.toString()), "content/unknown");
    }

    /** Callers expect the exception of a {@code file:} URL. */
    private BasicFileAttributes attributes() throws IOException {
      try {
        return Files.readAttributes(file, BasicFileAttributes.class);
      } catch (NoSuchFileException e) {
        IOException missing = new FileNotFoundException(e.getMessage());
        missing.initCause(e);
        throw missing;
      }
    }
  }
}
