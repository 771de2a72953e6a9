package dev.trivet.cli.backup;

import dev.trivet.backup.sftp.SshCredentials;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that log in to the server of an SFTP repository. */
final class SshOptions {
  @Option(
      names = "--repo-ssh-key",
      paramLabel = "FILE",
      description = "The private key for sftp://. FILE-cert.pub is its certificate.")
  private @Nullable Path key;

  @Option(
      names = "--repo-ssh-password-file",
      paramLabel = "FILE",
      description = "That key's passphrase or, if it has none, the user's password.")
  private @Nullable Path passwordFile;

  @Option(
      names = "--repo-known-hosts",
      paramLabel = "FILE",
      description = "The SFTP server's host keys (default: ~/.ssh/known_hosts).")
  private @Nullable Path knownHosts;

  SshCredentials credentials() {
    Path usual =
        Path.of(Objects.requireNonNullElse(System.getenv("HOME"), "/root"), ".ssh/known_hosts");
    SshCredentials credentials =
        new SshCredentials(
            read(
                "--repo-known-hosts",
                knownHosts == null && Files.exists(usual) ? usual : knownHosts),
            keyWithCertificate(),
            read("--repo-ssh-password-file", passwordFile));
    if (credentials.privateKey().isEmpty() && credentials.password().isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an sftp:// repository needs a key in --repo-ssh-key, or a password in --repo-ssh-password-file");
    }
    return credentials;
  }

  /** As for ssh, the certificate lies beside its key. */
  private String keyWithCertificate() {
    String text = read("--repo-ssh-key", key);
    Path certificate = Path.of(key + "-cert.pub");
    return key != null && Files.exists(certificate)
        ? text + "\n" + read("the certificate", certificate)
        : text;
  }

  private static String read(String option, @Nullable Path file) {
    try {
      return file == null ? "" : TextInput.read(file).strip();
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot read " + option + " " + file + ": " + FileErrors.reason(e), e);
    }
  }
}
