package dev.trivet.installer.restore;

import com.google.protobuf.ByteString;
import dev.trivet.docker.model.Service;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.RepositoryServices;
import dev.trivet.installer.deployment.SecretReader;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.proto.definitions.RecoveryFile;
import dev.trivet.proto.definitions.SavedSwarm;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Takes from a swarm what its backups do not hold, and gives that to the swarm that replaces it.
 */
public final class RecoverySecrets {
  private static final String CLUSTER_SECRET_FILE = "trivet-secret";

  /** A new cluster gives the backup service its own. */
  private static final Set<String> LOGIN_OPTIONS = Set.of("user", "password-file", "cacert");

  private final SwarmSession session;
  private final Deployment deployment;

  /** Throws CHECK_FAILED unless the swarm runs Trivet. */
  public RecoverySecrets(SwarmSession session) {
    this.session = session;
    this.deployment = Deployment.require(session);
  }

  /** Throws CHECK_FAILED unless {@code trivet swarm backup} has set up its service. */
  public RecoveryFile.Builder collect() {
    Service backups = session.swarm().findService(RepositoryServices.Kind.BACKUP.serviceName());
    if (backups == null) {
      throw ErrorCode.CHECK_FAILED.exception("'trivet swarm backup' has scheduled no backups");
    }
    RecoveryFile.Builder file = RecoveryFile.newBuilder();
    Map<String, String> secretsByOption = new TreeMap<>();
    for (String word : backups.container().arguments()) {
      String option = word.startsWith("--") ? word.substring(2).split("=", 2)[0] : "";
      if (LOGIN_OPTIONS.contains(option)) {
        continue;
      }
      if (backups.secret(option).isEmpty()) {
        file.addBackupCommand(word);
      } else {
        secretsByOption.put(option, backups.secret(option));
      }
    }
    String ca = Secrets.current(Secrets.CA_KEY, deployment.secrets());
    List<String> own = new ArrayList<>(secretsByOption.values());
    own.addAll(List.of(clusterSecretName(), ca));
    Map<String, ByteString> contents = read(own);
    secretsByOption.forEach((option, name) ->
        file.putBackupFiles(option, contents.getOrDefault(name, ByteString.EMPTY).toStringUtf8()));
    return file.setClusterSecret(contents.getOrDefault(clusterSecretName(), ByteString.EMPTY))
        .setCa(contents.getOrDefault(ca, ByteString.EMPTY).toStringUtf8());
  }

  /** Throws CHECK_FAILED if the nodes were installed with another secret than the file's. */
  public void requireClusterSecret(RecoveryFile file) {
    String name = clusterSecretName();
    if (!file.getClusterSecret().equals(read(List.of(name)).get(name))) {
      throw ErrorCode.CHECK_FAILED.exception(
          "Trivet was installed on this swarm with another secret than the file's, so access keys and webhooks would not work;"
              + " if it has no data that you need, run 'trivet swarm uninstall --delete-data' first");
    }
  }

  /** Creates the secrets in a file of version 0.6 that neither the swarm nor the backup has. */
  public void create(RecoveryFile file, SavedSwarm backup) {
    Set<String> existing = new TreeSet<>(session.swarm().secrets().keySet());
    backup.getSecretsList().forEach(secret -> existing.add(secret.getName()));
    file.getSwarmSecretsMap()
        .forEach((name, content) -> {
          if (!existing.contains(name)) {
            session
                .progress()
                .change(
                    "create the secret " + name,
                    () -> session.swarm().createSecret(name, content.toByteArray()));
          }
        });
  }

  private String clusterSecretName() {
    return deployment.anyNode().secret(CLUSTER_SECRET_FILE);
  }

  private Map<String, ByteString> read(Collection<String> names) {
    return SecretReader.readBytes(
        session, Image.of(deployment.anyNode()).orAnyOn(session.manager()), names);
  }
}
