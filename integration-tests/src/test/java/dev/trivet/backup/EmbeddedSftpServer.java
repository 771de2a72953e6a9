package dev.trivet.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.sshd.common.config.keys.PublicKeyEntry;
import org.apache.sshd.common.file.virtualfs.VirtualFileSystemFactory;
import org.apache.sshd.server.SshServer;
import org.apache.sshd.server.keyprovider.SimpleGeneratorHostKeyProvider;
import org.apache.sshd.sftp.server.SftpSubsystemFactory;

/**
 * The SSH library's own SFTP server, in this process, confined to a directory. It takes a password.
 */
final class EmbeddedSftpServer implements AutoCloseable {
  final String password = UUID.randomUUID().toString();
  final AtomicInteger logins = new AtomicInteger();
  private final SshServer server = SshServer.setUpDefaultServer();
  private final SimpleGeneratorHostKeyProvider hostKey = new SimpleGeneratorHostKeyProvider();
  private final Path directory;

  EmbeddedSftpServer(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    hostKey.setKeySize(256);
    server.setHost("127.0.0.1");
    server.setKeyPairProvider(hostKey);
    server.setPublickeyAuthenticator(null);
    server.setPasswordAuthenticator((_, given, _) -> {
      logins.incrementAndGet();
      return given.equals(password);
    });
    server.setFileSystemFactory(new VirtualFileSystemFactory(directory));
    server.setSubsystemFactories(List.of(new SftpSubsystemFactory()));
    server.start();
  }

  String url() {
    return "sftp://backup@127.0.0.1:" + server.getPort() + "/repo";
  }

  String knownHost() {
    return "[127.0.0.1]:"
        + server.getPort()
        + " "
        + PublicKeyEntry.toString(hostKey.loadKeys(null).getFirst().getPublic())
        + "\n";
  }

  /** The options for a repository in the server's directory. */
  String repo() throws IOException {
    return " --repo %s --repo-ssh-password-file %s --repo-known-hosts %s"
        .formatted(
            url(),
            Files.writeString(directory.resolve("password"), password + "\r\n"),
            Files.writeString(directory.resolve("known_hosts"), knownHost()));
  }

  void dropConnections() {
    server.getActiveSessions().forEach(session -> session.close(true));
  }

  @Override
  public void close() throws IOException {
    server.stop(true);
  }
}
