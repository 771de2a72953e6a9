package dev.trivet.installer.deployment;

import dev.trivet.client.Access;
import dev.trivet.common.DriverRole;
import dev.trivet.common.StorageRoles;
import dev.trivet.docker.model.Service;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import java.util.ArrayList;
import java.util.List;

/** Sets up authentication, the driver's user and the S3 key. */
public final class Users {
  public static final String DRIVER = "volumes";
  static final String S3 = "s3";

  private static final String ROOT = "root";
  private static final String KEY_DESCRIPTION = "created by trivet swarm install";

  private final SwarmSession session;
  private final ClusterConnection cluster;

  public Users(SwarmSession session, ClusterConnection cluster) {
    this.session = session;
    this.cluster = cluster;
  }

  /**
   * Turns authentication on where the nodes have not: with an older image, or after {@code auth
   * disable}.
   *
   * @throws TrivetException CHECK_FAILED if another client made a user meanwhile
   */
  public void enableAuthentication(String rootPassword) {
    if (cluster.logIn()) {
      return;
    }
    Access access = cluster.client().access();
    session
        .progress()
        .change(
            "create the user root and enable authentication",
            () -> {
              makeRoot(access, ROOT, rootPassword);
              access.enable();
            });
    List<String> foreign = new ArrayList<>(access.users());
    foreign.remove(ROOT);
    access.accessKeys("").forEach(key -> foreign.add("access key " + key.getAccessKeyId()));
    if (!foreign.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "authentication is on now, but these users and keys were there before: %s; remove them if they are not yours, and run the command again"
              .formatted(String.join(", ", foreign)));
    }
  }

  /** Gives a user, who need not exist yet, this password and the root role. */
  public static void makeRoot(Access access, String user, String password) {
    if (access.users().contains(user)) {
      access.changePassword(user, password);
    } else {
      access.addUser(user, password);
    }
    access.grantRole(user, ROOT);
  }

  /** The driver may create volumes, and owns those. */
  public void addDriver(String password) {
    Access access = cluster.client().access();
    if (!access.users().contains(DRIVER)) {
      session
          .progress()
          .change(
              "create the user " + DRIVER + " for the volume driver",
              () -> {
                access.addUser(DRIVER, password);
                letCreate(access, DRIVER, StorageRoles.VOLUME_CREATOR);
              });
    }
  }

  /** Gives the deployed driver's user its role. A standby gets its roles from its backups. */
  public void markDriver() {
    Service agent = Deployment.require(session).agent();
    String user = agent == null ? "" : agent.variable("TRIVET_USER");
    Access access = cluster.client().access();
    if (user.equals(ROOT)
        || !access.users().contains(user)
        || access.rolesOf(user).contains(DriverRole.NAME)) {
      return;
    }
    try {
      session
          .progress()
          .change(
              "give the user %s the role %s".formatted(user, DriverRole.NAME),
              () -> {
                if (!access.roles().contains(DriverRole.NAME)) {
                  access.addRole(DriverRole.NAME);
                }
                access.grantRole(user, DriverRole.NAME);
              });
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.STANDBY) {
        throw e;
      }
      session.progress().say("a standby cannot; run 'trivet swarm install' after its promotion");
    }
  }

  /** Creates and stores an access key. Its user may create buckets, and owns those. */
  public AccessKey addAccessKey() {
    Access access = cluster.client().access();
    session
        .progress()
        .say(
            "create the user %s, and its access key as the secrets %s1 and %s1"
                .formatted(S3, Secrets.S3_ID, Secrets.S3_KEY));
    if (!access.users().contains(S3)) {
      access.addUserWithoutPassword(S3);
    }
    letCreate(access, S3, StorageRoles.BUCKET_CREATOR);
    // An interrupted run may have left a key whose secret is lost.
    access.accessKeys(S3).stream()
        .filter(key -> key.getDescription().equals(KEY_DESCRIPTION))
        .forEach(key -> access.deleteAccessKey(key.getAccessKeyId()));
    session.manager().delete("/secrets/" + Secrets.S3_ID + 1);
    session.manager().delete("/secrets/" + Secrets.S3_KEY + 1);
    AccessKey key =
        access.createAccessKey(
            CreateAccessKeyRequest.newBuilder()
                .setUser(S3)
                .setDescription(KEY_DESCRIPTION)
                .build());
    session.swarm().createSecret(Secrets.S3_ID + 1, key.getAccessKeyId());
    session.swarm().createSecret(Secrets.S3_KEY + 1, key.getSecretAccessKey());
    return key;
  }

  private static void letCreate(Access access, String user, String role) {
    try {
      access.grantRole(user, role);
    } catch (TrivetException e) {
      // Below feature level 10 the role does not exist, and every user gets it at that level.
      if (e.code() != ErrorCode.ROLE_NOT_FOUND) {
        throw e;
      }
    }
  }
}
