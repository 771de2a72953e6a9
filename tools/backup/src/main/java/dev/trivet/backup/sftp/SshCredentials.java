package dev.trivet.backup.sftp;

/**
 * How an SFTP server and its client recognize each other.
 *
 * @param knownHosts text in the format of OpenSSH's known_hosts
 * @param privateKey text in OpenSSH's format or PEM, and perhaps the line of its certificate; empty
 *     to log in with the password
 * @param password with an encrypted key, its passphrase
 */
public record SshCredentials(String knownHosts, String privateKey, String password) {
  @Override
  public String toString() {
    return "SSH credentials";
  }
}
