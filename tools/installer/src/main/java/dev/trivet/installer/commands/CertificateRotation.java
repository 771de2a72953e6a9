package dev.trivet.installer.commands;

import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Credentials;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.HelperTask;
import dev.trivet.installer.deployment.Nodes;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.pki.CertificateAuthority;
import dev.trivet.installer.pki.Pem;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code trivet swarm rotate-certs}: gives the nodes a new certificate and key, one at a time. The
 * CA stays, so clients and volume drivers need no change.
 */
public final class CertificateRotation {
  private CertificateRotation() {}

  /**
   * Rotates the certificate. The new one has the names of the old ones too.
   *
   * @param caKey null for the key in the swarm
   * @return when the new certificate expires
   */
  public static Instant run(SwarmSession session, List<String> moreNames, @Nullable Path caKey) {
    CertificateAuthority.requireValid(moreNames);
    Deployment deployment = Deployment.require(session);
    if (!deployment.hasTls()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "this deployment has no TLS, so it has no certificate to rotate");
    }
    HelperTask.removeAbandoned(session);
    Credentials credentials = Credentials.read(session, deployment);
    List<String> names =
        Stream.of(deployment.hosts(), Secrets.LOCAL_NAMES, credentials.names(), moreNames)
            .flatMap(List::stream)
            .toList();
    CertificateAuthority.Issued issued = credentials.authority(caKey).issue(names, Instant.now());
    Secrets secrets = new Secrets(session);
    Secrets.Pair pair = Secrets.nextPair(deployment.secrets());
    try (ClusterConnection cluster =
        new ClusterConnection(session, deployment.hosts(), credentials)) {
      Nodes nodes = new Nodes(session, cluster);
      if (credentials.certificates().stream().allMatch(CertificateRotation::hasExpired)) {
        // No client can connect and no node can reconnect, so there is no service to preserve.
        secrets.store(pair, () -> issued);
        session
            .progress()
            .change(
                "restart all nodes at once, because their certificate has expired",
                () ->
                    deployment
                        .numbers()
                        .forEach(number ->
                            session
                                .swarm()
                                .update(Deployment.serviceName(number), secrets.using(pair))));
        deployment.numbers().forEach(nodes::awaitRunning);
        nodes.awaitLogin();
        nodes.awaitHealthy(deployment.numbers());
      } else {
        nodes.awaitLogin();
        secrets.store(pair, () -> issued);
        nodes.roll("with " + pair.certificate(), secrets.using(pair));
      }
    }
    secrets.removeUnusedCertificates();
    return Pem.certificate(issued.certificate()).getNotAfter().toInstant();
  }

  private static boolean hasExpired(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant().isBefore(Instant.now());
  }
}
