package dev.trivet.installer.deployment;

import dev.trivet.client.internal.input.SecretText;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.pki.CertificateAuthority;
import dev.trivet.installer.pki.Pem;
import dev.trivet.pem.PemFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The secrets of a deployment that the operations need. A text is empty if the deployment has no
 * such secret.
 *
 * @param certificates of the nodes; there are several while a rotation is incomplete
 * @param rootPasswords by the names of their secrets, the newest first; there are several while a
 *     change is incomplete
 */
public record Credentials(
    String ca,
    String caKey,
    List<X509Certificate> certificates,
    SequencedMap<String, String> rootPasswords) {
  public static Credentials read(SwarmSession session, Deployment deployment) {
    String ca = deployment.anyNode().secret(Deployment.CA_FILE);
    String caKey = Secrets.current(Secrets.CA_KEY, deployment.secrets());
    List<String> root = Secrets.of(Secrets.ROOT_PASSWORD, deployment.secrets());
    List<String> certificates =
        deployment.nodes().values().stream()
            .map(node -> node.secret(Deployment.CERTIFICATE_FILE))
            .distinct()
            .toList();
    Map<String, String> contents =
        SecretReader.read(
            session,
            Image.of(deployment.anyNode()).orAnyOn(session.manager()),
            Stream.of(List.of(ca, caKey), root, certificates).flatMap(List::stream).toList());
    return of(contents, ca, certificates, deployment.secrets());
  }

  public static Credentials of(
      Map<String, String> contents, String ca, List<String> certificates, Set<String> secrets) {
    SequencedMap<String, String> passwords = new LinkedHashMap<>();
    for (String name : Secrets.of(Secrets.ROOT_PASSWORD, contents.keySet())) {
      passwords.putFirst(name, SecretText.trim(contents.getOrDefault(name, "")));
    }
    return new Credentials(
        contents.getOrDefault(ca, ""),
        contents.getOrDefault(Secrets.current(Secrets.CA_KEY, secrets), ""),
        certificates.stream()
            .map(contents::get)
            .filter(Objects::nonNull)
            .map(Pem::certificate)
            .toList(),
        passwords);
  }

  /** The newest one. */
  public String rootPassword() {
    return rootPasswords.isEmpty() ? "" : rootPasswords.firstEntry().getValue();
  }

  /** The same after a further secret was created. */
  public Credentials withRootPassword(String secret, String password) {
    SequencedMap<String, String> passwords = new LinkedHashMap<>(rootPasswords);
    passwords.putFirst(secret, password);
    return new Credentials(ca, caKey, certificates, passwords);
  }

  /** All names in the nodes' certificates. */
  public List<String> names() {
    return certificates.stream()
        .flatMap(certificate -> PemFiles.names(certificate).stream())
        .distinct()
        .toList();
  }

  /**
   * The CA that signed the nodes' certificates.
   *
   * @param keyFile its key, or null for the one in the swarm
   */
  public CertificateAuthority authority(@Nullable Path keyFile) {
    if (keyFile == null && caKey.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the swarm does not hold the CA's key, because the certificates were made by hand; give it with --ca-key FILE");
    }
    try {
      return new CertificateAuthority(ca, keyFile == null ? caKey : TextInput.read(keyFile));
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception("cannot read the CA key " + keyFile + ": " + e, e);
    }
  }

  /**
   * The CA's certificate, constrained to the nodes' names. Empty unless the installer made the CA.
   */
  public Optional<String> browserCa() {
    return ca.isEmpty() || !caKey.contains(ca)
        ? Optional.empty()
        : Optional.of(authority(null).constrainedTo(names(), Instant.now()));
  }

  @Override
  public String toString() {
    return "credentials";
  }
}
