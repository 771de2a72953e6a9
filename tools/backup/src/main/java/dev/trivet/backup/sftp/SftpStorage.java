package dev.trivet.backup.sftp;

import com.google.common.base.Throwables;
import dev.trivet.backup.format.Retries;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import org.apache.sshd.sftp.client.SftpClient;
import org.apache.sshd.sftp.client.SftpClient.OpenMode;
import org.apache.sshd.sftp.client.impl.AbstractSftpClient;
import org.apache.sshd.sftp.client.impl.SftpInputStreamAsync;
import org.apache.sshd.sftp.common.SftpConstants;
import org.apache.sshd.sftp.common.SftpException;
import org.jspecify.annotations.Nullable;

/**
 * Files on an SFTP server, laid out as in a {@link DirectoryStorage}. Replacing a file needs
 * OpenSSH's extension for atomic renames. Files are synced if the server has the extension for
 * that.
 */
public final class SftpStorage implements Storage {
  /** Every server accepts requests of this size. The streams keep many in flight. */
  static final int REQUEST_BYTES = 32 << 10;

  /** A server that turns logins away needs some seconds until it accepts more. */
  private static final Retries.Limits LIMITS =
      new Retries.Limits(
          Retries.Limits.DEFAULT.stall(), Retries.Limits.DEFAULT.outage(), Duration.ofMillis(700));

  private static final int CONCURRENT_DIRECTORIES = 6;
  private static final int MAX_BUFFERED_ENTRIES = 4096;

  private record Child(Entry entry, boolean isDirectory) {}

  /** The start of a directory. */
  private record Listing(String directory, List<Child> children, boolean isComplete) {}

  private final SftpLocation location;
  private final SftpConnection connection;
  private final SftpWriter writer;

  /** Does not connect yet. Throws INVALID_ARGUMENT if the private key cannot be read. */
  public SftpStorage(SftpLocation location, SshCredentials credentials, Consumer<String> warnings) {
    this.writer =
        new SftpWriter(() ->
            warnings.accept(
                "warning: %s lacks or denies fsync@openssh.com, so a power loss there can damage the newest backup"
                    .formatted(location.host())));
    this.location = location;
    this.connection = new SftpConnection(location, credentials, new Retries(LIMITS, warnings));
  }

  @Override
  public void put(String name, byte[] content) {
    var _ =
        call(
            "write",
            name,
            sftp -> {
              writer.write(sftp, path(name), content);
              return true;
            });
  }

  @Override
  public byte @Nullable [] get(String name) {
    return get(name, 0, MAX_FILE_BYTES);
  }

  @Override
  public byte @Nullable [] get(String name, int offset, int length) {
    return call(
            "read",
            name,
            sftp ->
                Optional.ofNullable(
                    unlessAbsent(sftp, _ -> read(sftp, path(name), offset, length))))
        .orElse(null);
  }

  static byte[] read(SftpClient sftp, String file, int offset, int length) throws IOException {
    try (SftpClient.CloseableHandle handle = sftp.open(file, OpenMode.Read)) {
      byte[] content = new byte[Math.clamp(sftp.stat(handle).getSize() - offset, 0, length)];
      try (InputStream in =
          new SftpInputStreamAsync(
              (AbstractSftpClient) sftp,
              REQUEST_BYTES,
              offset,
              (long) offset + content.length,
              file,
              handle,
              false)) {
        int count = in.readNBytes(content, 0, content.length);
        return count == content.length ? content : Arrays.copyOf(content, count);
      }
    }
  }

  @Override
  public void delete(String name) {
    var _ =
        call(
            "delete",
            name,
            sftp ->
                unlessAbsent(
                        sftp,
                        _ -> {
                          sftp.remove(path(name));
                          return true;
                        })
                    != null);
  }

  /** A listing takes several round trips, so those of the subdirectories overlap. */
  @Override
  public void list(String directory, Consumer<Entry> visitor) {
    subdirectories(directory, visitor).stream()
        .gather(Gatherers.mapConcurrent(CONCURRENT_DIRECTORIES, this::listing))
        .forEach(listing -> visit(listing, child -> visitor.accept(child.entry())));
  }

  private List<String> subdirectories(String directory, Consumer<Entry> files) {
    List<String> found = new ArrayList<>();
    visit(
        listing(directory),
        child -> {
          if (child.isDirectory()) {
            found.add(child.entry().name());
          } else {
            files.accept(child.entry());
          }
        });
    return found;
  }

  private Listing listing(String directory) {
    return call(
        "list",
        directory,
        sftp -> {
          List<Child> children = new ArrayList<>();
          boolean isComplete = readDirectory(sftp, directory, MAX_BUFFERED_ENTRIES, children::add);
          return new Listing(directory, children, isComplete);
        });
  }

  /** A large directory is read again as a stream, without retries, which would repeat entries. */
  private void visit(Listing listing, Consumer<Child> visitor) {
    if (listing.isComplete()) {
      listing.children().forEach(visitor);
      return;
    }
    try {
      var _ =
          connection.callOnce(
              sftp -> readDirectory(sftp, listing.directory(), Long.MAX_VALUE, visitor));
    } catch (IOException e) {
      throw failure("list", listing.directory(), e);
    }
  }

  /** Returns false if it stopped at the limit. */
  private boolean readDirectory(
      SftpClient sftp, String directory, long limit, Consumer<Child> visitor) throws IOException {
    try (SftpClient.CloseableHandle handle =
        unlessAbsent(sftp, _ -> sftp.openDir(path(directory)))) {
      for (long count = 0; count < limit; ) {
        List<SftpClient.DirEntry> page = handle == null ? null : sftp.readDir(handle);
        if (page == null) {
          // A prune trusts a listing, so a lost connection must never look like its end.
          if (!sftp.isOpen()) {
            throw new IOException("the connection was lost");
          }
          return true;
        }
        for (SftpClient.DirEntry entry : page) {
          if (!entry.getFilename().matches("(?s)\\.\\.?|.*/.*")) {
            visitor.accept(
                child(sftp, directory + "/" + entry.getFilename(), entry.getAttributes()));
          }
        }
        count += page.size();
      }
      return false;
    }
  }

  private Child child(SftpClient sftp, String name, SftpClient.Attributes listed)
      throws IOException {
    // A repository's directories may be links to other disks.
    SftpClient.Attributes target = listed.isSymbolicLink() ? sftp.stat(path(name)) : listed;
    if (target.getModifyTime() == null) {
      throw new SftpException(
          SftpConstants.SSH_FX_OP_UNSUPPORTED, "the server lists no modification times");
    }
    return new Child(
        new Entry(name, target.getSize(), target.getModifyTime().toMillis()), target.isDirectory());
  }

  /** Files are synced as they are written, so only directories remain. */
  @Override
  public void sync() {
    List<String> directories = new ArrayList<>(List.of("..", "."));
    for (String name : DIRECTORIES) {
      directories.add(name);
      directories.addAll(subdirectories(name, _ -> {}));
    }
    var _ =
        directories.stream()
            .gather(Gatherers.mapConcurrent(CONCURRENT_DIRECTORIES, this::syncDirectory))
            .toList();
  }

  @Override
  public void sync(String name) {
    for (String at = name; !at.isEmpty(); at = parentOf(at)) {
      var _ = syncDirectory(parentOf(at));
    }
  }

  /** False if it is absent, or if the server, unlike OpenSSH, cannot open it as a file. */
  private boolean syncDirectory(String name) {
    return call(
        "sync",
        name,
        sftp -> {
          SftpClient.CloseableHandle handle;
          try {
            handle = sftp.open(path(name), OpenMode.Read);
          } catch (SftpException _) {
            return false;
          }
          try (handle) {
            return SftpWriter.fsync(sftp, handle);
          }
        });
  }

  @Override
  public String location() {
    return location.toString();
  }

  @Override
  public void close() {
    connection.close();
  }

  private String path(String name) {
    return (location.directory() + "/" + name).replace("//", "/");
  }

  static String parentOf(String path) {
    return path.substring(0, Math.max(0, path.lastIndexOf('/')));
  }

  static <T> @Nullable T unlessAbsent(SftpClient sftp, SftpConnection.Request<T> request)
      throws IOException {
    try {
      return request.run(sftp);
    } catch (SftpException e) {
      if (e.getStatus() == SftpConstants.SSH_FX_NO_SUCH_FILE) {
        return null;
      }
      throw e;
    }
  }

  private <T> T call(String verb, String name, SftpConnection.Request<T> request) {
    try {
      return connection.call(request);
    } catch (IOException e) {
      throw failure(verb, name, e);
    }
  }

  private TrivetException failure(String verb, String name, IOException cause) {
    String reason =
        switch (Throwables.getRootCause(cause)) {
          case SftpException e when e.getStatus() == SftpConstants.SSH_FX_FAILURE ->
              "the server reports a failure, as it does when its disk or quota is full";
          case SftpException e when e.getStatus() == SftpConstants.SSH_FX_PERMISSION_DENIED ->
              verb.equals("write")
                  ? "permission denied; the account must be able to create and rename files there, which it cannot at the top of a chroot or on a read-only server"
                  : "permission denied";
          case UnresolvedAddressException _ -> "unknown host";
          case Throwable e -> Objects.requireNonNullElse(e.getMessage(), "the connection was lost");
        };
    return ErrorCode.REPOSITORY_UNUSABLE.exception(
        "cannot %s %s/%s: %s".formatted(verb, location, name, FileErrors.shortLine(reason)), cause);
  }
}
