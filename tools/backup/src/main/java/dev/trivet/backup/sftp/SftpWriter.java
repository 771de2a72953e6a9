package dev.trivet.backup.sftp;

import static dev.trivet.backup.sftp.SftpStorage.REQUEST_BYTES;
import static dev.trivet.backup.sftp.SftpStorage.parentOf;
import static dev.trivet.backup.sftp.SftpStorage.unlessAbsent;

import dev.trivet.backup.storage.DirectoryStorage;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.sshd.common.util.buffer.Buffer;
import org.apache.sshd.common.util.buffer.ByteArrayBuffer;
import org.apache.sshd.sftp.client.SftpClient;
import org.apache.sshd.sftp.client.SftpClient.OpenMode;
import org.apache.sshd.sftp.client.extensions.openssh.OpenSSHFsyncExtension;
import org.apache.sshd.sftp.client.extensions.openssh.OpenSSHPosixRenameExtension;
import org.apache.sshd.sftp.client.impl.AbstractSftpClient;
import org.apache.sshd.sftp.client.impl.SftpOutputStreamAsync;
import org.apache.sshd.sftp.common.SftpConstants;
import org.apache.sshd.sftp.common.SftpException;

/**
 * Writes files atomically with the requests that a server allows. A file that exists is never
 * absent or incomplete, also on a server without OpenSSH's extensions. Thread-safe.
 */
final class SftpWriter {
  private static final int DIRECTORY_MODE = 0700;

  private final Runnable onUnsynced;
  private final AtomicBoolean isUnsynced = new AtomicBoolean();
  private volatile boolean canRemove;

  /**
   * @param onUnsynced runs once, if the server cannot sync files
   */
  SftpWriter(Runnable onUnsynced) {
    this.onUnsynced = onUnsynced;
  }

  void write(SftpClient sftp, String file, byte[] content) throws IOException {
    requireRemoval(sftp, file);
    String draft = draftOf(file);
    try {
      try (SftpClient.CloseableHandle handle = create(sftp, draft)) {
        fill(sftp, handle, draft, content);
      }
      // The library's stream ends without an error if an acknowledgment times out.
      if (sftp.stat(draft).getSize() != content.length) {
        throw unsupported("the server did not store the whole file");
      }
      rename(sftp, draft, file, content);
    } catch (SftpException e) {
      try {
        sftp.remove(draft);
      } catch (IOException again) {
        e.addSuppressed(again);
      }
      throw e;
    }
  }

  /** The first file is a lock. If that stayed, every later command would wait and then fail. */
  private void requireRemoval(SftpClient sftp, String file) throws IOException {
    if (canRemove) {
      return;
    }
    String probe = draftOf(file);
    create(sftp, probe).close();
    if (!isAllowed(() -> sftp.remove(probe))) {
      throw unsupported(
          "the server does not let this account remove files, which the repository's locks need");
    }
    canRemove = true;
  }

  private void fill(SftpClient sftp, SftpClient.CloseableHandle handle, String file, byte[] content)
      throws IOException {
    AbstractSftpClient raw = (AbstractSftpClient) sftp;
    // ProFTPD confuses the halves of split requests on different channels. With 0, each request
    // fills one packet.
    int bufferBytes =
        raw.getClientChannel().getRemoteWindow().getPacketSize() < 2 * REQUEST_BYTES
            ? 0
            : REQUEST_BYTES;
    try (OutputStream out = new SftpOutputStreamAsync(raw, bufferBytes, file, handle, false)) {
      out.write(content);
    }
    if (!fsync(sftp, handle) && !isUnsynced.getAndSet(true)) {
      onUnsynced.run();
    }
  }

  /** Returns false if the server does not offer it. */
  static boolean fsync(SftpClient sftp, SftpClient.Handle handle) throws IOException {
    OpenSSHFsyncExtension extension = sftp.getExtension(OpenSSHFsyncExtension.class);
    return extension.isSupported() && isAllowed(() -> extension.fsync(handle));
  }

  private void rename(SftpClient sftp, String draft, String file, byte[] content)
      throws IOException {
    OpenSSHPosixRenameExtension extension = sftp.getExtension(OpenSSHPosixRenameExtension.class);
    if (extension.isSupported() && isAllowed(() -> extension.posixRename(draft, file))) {
      return;
    }
    byte[] old = unlessAbsent(sftp, _ -> SftpStorage.read(sftp, file, 0, content.length + 1));
    if (old == null) {
      sftp.rename(draft, file);
    } else if (Arrays.equals(old, content)) {
      // The standard request replaces no file. Writing the same bytes again renews a lock.
      OpenMode extra = content.length == 0 ? OpenMode.Truncate : OpenMode.Write;
      try (SftpClient.CloseableHandle handle = sftp.open(file, OpenMode.Write, extra)) {
        fill(sftp, handle, file, content);
      }
      sftp.remove(draft);
    } else {
      throw unsupported(
          "the file exists, and replacing it needs the extension posix-rename@openssh.com, which the server lacks or denies");
    }
  }

  private static SftpClient.CloseableHandle create(SftpClient sftp, String file)
      throws IOException {
    Set<OpenMode> modes = Set.of(OpenMode.Write, OpenMode.Create, OpenMode.Exclusive);
    SftpClient.CloseableHandle handle = unlessAbsent(sftp, _ -> sftp.open(file, modes));
    if (handle != null) {
      return handle;
    }
    createParent(sftp, file);
    return sftp.open(file, modes);
  }

  private static void createParent(SftpClient sftp, String path) throws IOException {
    String directory = parentOf(path);
    if (directory.isEmpty() || exists(sftp, directory)) {
      return;
    }
    createParent(sftp, directory);
    try {
      if (!makePrivateDirectory(sftp, directory)) {
        sftp.mkdir(directory);
      }
      // A umask may also remove the owner's rights.
      sftp.setStat(directory, new SftpClient.Attributes().perms(DIRECTORY_MODE));
    } catch (SftpException e) {
      // Another writer was faster, or the server does not let clients change permissions.
      if (!exists(sftp, directory)) {
        throw e;
      }
    }
  }

  /** The library's mkdir sends no mode, and a server may deny changing it afterwards. */
  private static boolean makePrivateDirectory(SftpClient sftp, String directory)
      throws IOException {
    Buffer request = new ByteArrayBuffer();
    request.putString(directory);
    request.putInt(SftpConstants.SSH_FILEXFER_ATTR_PERMISSIONS);
    request.putInt(DIRECTORY_MODE);
    AbstractSftpClient raw = (AbstractSftpClient) sftp;
    Buffer response = raw.receive(raw.send(SftpConstants.SSH_FXP_MKDIR, request));
    // The status follows the length, the type and the id.
    response.rpos(response.rpos() + Integer.BYTES + 1 + Integer.BYTES);
    return response.getInt() == SftpConstants.SSH_FX_OK;
  }

  private interface Step {
    void run() throws IOException;
  }

  /** A server may announce an extension, and then deny it. */
  private static boolean isAllowed(Step step) throws IOException {
    try {
      step.run();
      return true;
    } catch (SftpException e) {
      if (e.getStatus() == SftpConstants.SSH_FX_PERMISSION_DENIED
          || e.getStatus() == SftpConstants.SSH_FX_OP_UNSUPPORTED) {
        return false;
      }
      throw e;
    }
  }

  private static boolean exists(SftpClient sftp, String path) throws IOException {
    return unlessAbsent(sftp, _ -> sftp.stat(path)) != null;
  }

  private static String draftOf(String file) {
    return file
        + "."
        + ThreadLocalRandom.current().nextLong(Long.MAX_VALUE)
        + DirectoryStorage.TEMPORARY;
  }

  private static SftpException unsupported(String reason) {
    return new SftpException(SftpConstants.SSH_FX_OP_UNSUPPORTED, reason);
  }
}
