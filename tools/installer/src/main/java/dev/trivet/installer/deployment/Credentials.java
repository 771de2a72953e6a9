package dev.trivet.installer.deployment;

import dev.trivet.client.internal.input.SecretText;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.pki.CertificateAuthority;
import dev.trivet.installer.pki.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The secrets of a deployment that the operations need. A text is empty if the deployment has no
 * such secret.
 *
 * @param certificates of the nodes; there are several while a rotation is incomplete
 */
public record Credentials(
    String ca, String caKey, List<X509Certificate> certificates, String rootPassword) {
  public static Credentials read(SwarmSession session, Deployment deployment) {
    String ca = deployment.anyNode().secret(Deployment.CA_FILE);
    String caKey = Secrets.current(Secrets.CA_KEY, deployment.secrets());
    String root = Secrets.current(Secrets.ROOT_PASSWORD, deployment.secrets());
    List<String> certificates =
        deployment.nodes().values().stream()
            .map(node -> node.secret(Deployment.CERTIFICATE_FILE))
            .distinct()
            .toList();
    Map<String, String> contents =
        SecretReader.read(
            session,
            Image.of(deployment.anyNode()).orAnyOn(session.manager()),
            Stream.concat(Stream.of(ca, caKey, root), certificates.stream()).toList());
    return of(contents, ca, certificates, deployment.secrets());
  }

  public static Credentials of(
      Map<String, String> contents, String ca, List<String> certificates, Set<String> secrets) {
    return new Credentials(
        contents.getOrDefault(ca, ""),
        contents.getOrDefault(Secrets.current(Secrets.CA_KEY, secrets), ""),
        certificates.stream()
            .map(contents::get)
            .filter(Objects::nonNull)
            .map(Pem::certificate)
            .toList(),
        SecretText.trim(
            contents.getOrDefault(Secrets.current(Secrets.ROOT_PASSWORD, secrets), "")));
  }

  /** All names in the nodes' certificates. */
  public List<String> names() {
    return certificates.stream()
        .flatMap(certificate -> Pem.names(certificate).stream())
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
