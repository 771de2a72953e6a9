package dev.trivet.nio.internal;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.nio.internal.vfs.Health;
import dev.trivet.nio.internal.vfs.OpenMode;
import dev.trivet.nio.internal.vfs.Volume;
import dev.trivet.nio.internal.vfs.VolumeSettings;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.LinkOption;
import java.nio.file.NotLinkException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The provider of the scheme {@code trivet}. Thread-safe. */
public final class VolumeProvider extends FileSystemProvider {
  /** By the URI of the root. The value is empty while the file system is being opened. */
  private final Map<VolumeUri, Optional<VolumeFileSystem>> fileSystems = new ConcurrentHashMap<>();

  private final AtomicLong clients = new AtomicLong();

  /** The JDK installs only the providers that the system class loader finds. */
  private static final class Installed {
    static final VolumeProvider INSTANCE =
        installedProviders().stream()
            .filter(VolumeProvider.class::isInstance)
            .map(VolumeProvider.class::cast)
            .findFirst()
            .orElseGet(VolumeProvider::new);
  }

  public static VolumeProvider installed() {
    return Installed.INSTANCE;
  }

  /** Throws {@link java.nio.file.ProviderMismatchException} unless it is a volume's file system. */
  public static Health health(FileSystem files) {
    return of(files.getPath("/")).volume.health();
  }

  /** A path from which a link with exactly these bytes can be made in a volume. */
  public static Path linkTarget(FileSystem files, ByteString target) {
    return VolumePath.ofLinkTarget(of(files.getPath("/")), target);
  }

  /** An extended attribute of any namespace; null if the file has none of this name. */
  public static @Nullable ByteString xattr(Path path, ByteString name) throws IOException {
    return of(path).inodes.xattrs(path.toString(), false).get(name);
  }

  /** Removes the attribute if the value is null. After an ACL, the caller sets the mode. */
  public static void setXattr(Path path, ByteString name, @Nullable ByteString value)
      throws IOException {
    of(path).inodes.setXattr(path.toString(), false, name, value);
  }

  @Override
  public String getScheme() {
    return VolumeUri.SCHEME;
  }

  /** Opens a file system on the caller's client. Its URIs are valid only in this process. */
  public FileSystem open(TrivetClient client, String volume, Map<String, ?> options)
      throws IOException {
    VolumeUri root = new VolumeUri("client-" + clients.incrementAndGet() + ".invalid", volume, "/");
    return open(root, client, new Options(options, false).settings(), () -> {});
  }

  private FileSystem open(
      VolumeUri root, TrivetClient client, VolumeSettings settings, Runnable disconnect)
      throws IOException {
    Runnable onClose =
        () -> {
          fileSystems.remove(root);
          disconnect.run();
        };
    VolumeFileSystem opened =
        new VolumeFileSystem(this, root, Volume.open(client, root.volume(), settings), onClose);
    opened.syncAtExit(true);
    VolumeUrls.offerToTomcat();
    fileSystems.put(root, Optional.of(opened));
    return opened;
  }

  @Override
  public FileSystem newFileSystem(URI uri, Map<String, ?> environment) throws IOException {
    VolumeUri root = VolumeUri.parse(uri).withPath("/");
    Options options = new Options(environment, true);
    VolumeSettings settings = options.settings();
    if (fileSystems.putIfAbsent(root, Optional.empty()) != null) {
      throw new FileSystemAlreadyExistsException(root.toUri().toString());
    }
    TrivetClient client = null;
    try {
      client = options.connect(root.authority());
      return open(root, client, settings, client::close);
    } catch (IOException | RuntimeException e) {
      fileSystems.remove(root);
      if (client != null) {
        client.close();
      }
      throw e;
    }
  }

  @Override
  public FileSystem getFileSystem(URI uri) {
    VolumeUri root = VolumeUri.parse(uri).withPath("/");
    return fileSystems
        .getOrDefault(root, Optional.empty())
        .orElseThrow(() ->
            new FileSystemNotFoundException(
                root.toUri() + " is not open; call FileSystems.newFileSystem first"));
  }

  @Override
  public Path getPath(URI uri) {
    return getFileSystem(uri).getPath(VolumeUri.parse(uri).path());
  }

  @Override
  public FileChannel newFileChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return VolumeChannel.open(
        VolumePath.of(path),
        new OpenMode(options),
        PosixView.initialMode(InitialModes.ofFile(options), attributes),
        true);
  }

  @Override
  public SeekableByteChannel newByteChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return newFileChannel(path, options, attributes);
  }

  /** As on a local disk, an interrupt does not close a stream. */
  @Override
  public InputStream newInputStream(Path path, OpenOption... options) throws IOException {
    OpenMode mode = new OpenMode(List.of(options));
    if (mode.writes()) {
      throw new UnsupportedOperationException("an input stream cannot write");
    }
    return Channels.newInputStream(VolumeChannel.open(VolumePath.of(path), mode, 0, false));
  }

  @Override
  public OutputStream newOutputStream(Path path, OpenOption... options) throws IOException {
    List<OpenOption> all =
        new ArrayList<>(
            options.length == 0 ? List.of(CREATE, TRUNCATE_EXISTING) : List.of(options));
    checkArgument(!all.contains(READ), "an output stream cannot read");
    all.add(WRITE);
    return Channels.newOutputStream(
        VolumeChannel.open(VolumePath.of(path), new OpenMode(all), 0666, false));
  }

  @Override
  public DirectoryStream<Path> newDirectoryStream(
      Path directory, DirectoryStream.Filter<? super Path> filter) throws IOException {
    return new VolumeDirectoryStream(
        VolumePath.of(directory),
        of(directory).inodes.directory(directory.toString()),
        requireNonNull(filter));
  }

  @Override
  public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
    VolumeFileSystem files = of(directory);
    // Files.createDirectories must succeed on a snapshot that has the directory.
    if (files.isReadOnly() && files.inodes.find(directory.toString()) != null) {
      throw new FileAlreadyExistsException(directory.toString());
    }
    files.names.make(
        directory.toString(),
        Modes.DIRECTORY | PosixView.initialMode(InitialModes.ofDirectory(), attributes),
        0);
  }

  @Override
  public void createSymbolicLink(Path link, Path target, FileAttribute<?>... attributes)
      throws IOException {
    if (attributes.length > 0) {
      throw new UnsupportedOperationException("a symbolic link has no initial attributes");
    }
    of(link).names.makeSymbolicLink(link.toString(), VolumePath.of(target).asLinkTarget());
  }

  @Override
  public void createLink(Path link, Path existing) throws IOException {
    if (!of(link).equals(of(existing))) {
      throw new FileSystemException(
          link.toString(), existing.toString(), "the file systems differ");
    }
    of(link).names.link(link.toString(), existing.toString());
  }

  @Override
  public Path readSymbolicLink(Path link) throws IOException {
    Attributes file = of(link).inodes.attributes(link.toString(), false);
    if (Modes.type(file) != Modes.SYMBOLIC_LINK) {
      throw new NotLinkException(link.toString());
    }
    return VolumePath.ofLinkTarget(of(link), file.getSymlinkTarget());
  }

  @Override
  public void delete(Path path) throws IOException {
    of(path).names.delete(path.toString());
  }

  @Override
  public void copy(Path source, Path target, CopyOption... options) throws IOException {
    new Copy(VolumePath.of(source), VolumePath.of(target)).copy(List.of(options));
  }

  @Override
  public void move(Path source, Path target, CopyOption... options) throws IOException {
    new Copy(VolumePath.of(source), VolumePath.of(target)).move(List.of(options));
  }

  @Override
  public boolean isSameFile(Path one, Path other) throws IOException {
    return one.equals(requireNonNull(other))
        || (other instanceof VolumePath && key(one).equals(key(other)));
  }

  private static Object key(Path path) throws IOException {
    return new VolumeAttributes(of(path).volume, of(path).inodes.attributes(path.toString(), true))
        .fileKey();
  }

  @Override
  public boolean isHidden(Path path) {
    Path name = VolumePath.of(path).getFileName();
    return name != null && name.toString().startsWith(".");
  }

  @Override
  public FileStore getFileStore(Path path) throws IOException {
    checkAccess(path);
    return of(path).store;
  }

  /** The program has the access of root, as far as its user may use the volume. */
  @Override
  public void checkAccess(Path path, AccessMode... modes) throws IOException {
    Attributes file = of(path).inodes.existing(path.toString(), true);
    if (List.of(modes).contains(AccessMode.WRITE) && of(path).isReadOnly()) {
      throw new AccessDeniedException(path.toString(), null, "the file system is read-only");
    }
    if (List.of(modes).contains(AccessMode.EXECUTE)
        && !Modes.isDirectory(file)
        && (file.getMode() & 0111) == 0) {
      throw new AccessDeniedException(path.toString());
    }
  }

  @Override
  public <V extends FileAttributeView> @Nullable V getFileAttributeView(
      Path path, Class<V> type, LinkOption... options) {
    String name = NamedAttributes.VIEW_NAMES.get(type);
    if (name == null) {
      return null;
    }
    return type.cast(
        name.equals("user")
            ? new UserView(VolumePath.of(path), follows(options))
            : new PosixView(name, VolumePath.of(path), follows(options)));
  }

  @Override
  public <A extends BasicFileAttributes> A readAttributes(
      Path path, Class<A> type, LinkOption... options) throws IOException {
    if (!type.isAssignableFrom(PosixFileAttributes.class)) {
      throw new UnsupportedOperationException(type.getName() + " is not supported");
    }
    return type.cast(view(path, options).readAttributes());
  }

  @Override
  public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options)
      throws IOException {
    return new NamedAttributes(VolumePath.of(path), follows(options), attributes).read();
  }

  @Override
  public void setAttribute(Path path, String attribute, Object value, LinkOption... options)
      throws IOException {
    new NamedAttributes(VolumePath.of(path), follows(options), attribute).set(value);
  }

  private static PosixView view(Path path, LinkOption... options) {
    return new PosixView("posix", VolumePath.of(path), follows(options));
  }

  static boolean follows(LinkOption... options) {
    return !List.of(options).contains(NOFOLLOW_LINKS);
  }

  private static VolumeFileSystem of(Path path) {
    return VolumePath.of(path).getFileSystem();
  }
}
