package dev.trivet.installer.restore;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.SecretReader;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.SwarmSchedules;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.proto.definitions.RecoveryFile;
import dev.trivet.proto.definitions.SavedSwarm;
import dev.trivet.proto.definitions.StoredCommand;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Takes from a swarm what its backups do not hold, and gives that to the swarm that replaces it.
 */
public final class RecoverySecrets {
  private static final String CLUSTER_SECRET_FILE = "trivet-secret";

  private final SwarmSession session;
  private final Deployment deployment;

  /** Throws CHECK_FAILED unless the swarm runs Trivet. */
  public RecoverySecrets(SwarmSession session) {
    this.session = session;
    this.deployment = Deployment.require(session);
  }

  /** The recovery file for these schedules, of which there must be one. */
  public RecoveryFile.Builder collect(SwarmSchedules schedules) {
    StoredCommand backups = schedules.forService();
    RecoveryFile.Builder file =
        RecoveryFile.newBuilder()
            .addAllBackupCommand(backups.getArgumentsList())
            .putAllBackupFiles(backups.getFilesMap());
    String ca = Secrets.current(Secrets.CA_KEY, deployment.secrets());
    Map<String, ByteString> contents = read(List.of(clusterSecretName(), ca));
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
