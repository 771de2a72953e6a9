package dev.trivet.cli.files;

import static java.util.Objects.requireNonNull;

import com.google.common.io.Closer;
import dev.trivet.cli.options.Connection;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.localio.FileErrors;
import dev.trivet.nio.TrivetFileSystems;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.FileSystem;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The file systems of one command. Closing them makes its changes durable. */
final class OpenVolumes implements Closeable {
  interface Work {
    void run(OpenVolumes volumes) throws IOException;
  }

  private final TrivetClient client;
  private final Map<String, FileSystem> byName = new HashMap<>();
  private final Closer closer = Closer.create();

  private OpenVolumes(TrivetClient client) {
    this.client = client;
    // Unlike a file system's calls, this fails within --timeout if the endpoints are wrong.
    var _ = client.cluster().requireSupported();
  }

  /** Runs a command's work, and gives the errors of volumes their codes. */
  static void use(Connection connection, Work work) throws IOException {
    try (TrivetClient client = connection.connect();
        OpenVolumes volumes = new OpenVolumes(client)) {
      try {
        work.run(volumes);
      } catch (DirectoryIteratorException e) {
        throw requireNonNull(e.getCause());
      }
    } catch (IOException e) {
      ErrorCode code = codeOf(e);
      if (code == null) {
        throw e;
      }
      throw code.exception(
          e instanceof NoSuchFileException
              ? String.valueOf(e.getMessage())
              : FileErrors.describe(e),
          e);
    }
  }

  /** Null if the error is that of a local file, or has no better code. */
  private static @Nullable ErrorCode codeOf(IOException error) {
    return switch (error.getCause()) {
      case TrivetException cause -> cause.code();
      case ErrnoException cause when cause.errno() == Errno.EDQUOT -> ErrorCode.QUOTA_EXCEEDED;
      case ErrnoException cause when cause.errno() == Errno.ENOSPC -> ErrorCode.NO_SPACE;
      case null, default -> null;
    };
  }

  /** A path in a snapshot. For a volume that is a temporary one, which no mount notices. */
  Path forReading(FileAddress address) throws IOException {
    boolean isLive = !address.volume().contains("@");
    return FileNames.resolve(open(address.volume() + (isLive ? "@now" : "")), address.path());
  }

  Path forWriting(FileAddress address) throws IOException {
    if (address.volume().contains("@")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          address.volume() + " is a snapshot, which cannot be changed");
    }
    FileSystem files = open(address.volume());
    if (files.isReadOnly()) {
      throw ErrorCode.PERMISSION_DENIED.exception(
          "the volume " + address.volume() + " may only be read");
    }
    return FileNames.resolve(files, address.path());
  }

  private FileSystem open(String name) throws IOException {
    FileSystem files = byName.get(name);
    if (files == null) {
      String holder = "trivet volume files, process " + ProcessHandle.current().pid();
      try {
        files =
            closer.register(
                TrivetFileSystems.open(
                    client, name, Map.of("holder", holder, "wait", 0, "reopen", false)));
      } catch (IOException e) {
        if (e.getCause() instanceof TrivetException cause) {
          throw cause;
        }
        throw e;
      }
      byName.put(name, files);
    }
    return files;
  }

  @Override
  public void close() throws IOException {
    closer.close();
  }
}
