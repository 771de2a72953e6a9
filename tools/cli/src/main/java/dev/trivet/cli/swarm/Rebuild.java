package dev.trivet.cli.swarm;

import dev.trivet.cli.backup.ServiceBackups;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.commands.ManagerLogin;
import dev.trivet.installer.commands.RepositorySetup;
import dev.trivet.installer.commands.ScheduledRepository;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.RepositoryServices;
import dev.trivet.installer.deployment.SwarmSchedules;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.restore.RecoverySecrets;
import dev.trivet.installer.restore.Redeployment;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.definitions.RecoveryFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * The steps of {@code trivet swarm rebuild} around the installation. Each can be repeated. A file
 * in the client directory names the backup of an unfinished rebuild, which tells a restored cluster
 * from one that has other data, and keeps the stacks with their data.
 */
final class Rebuild {
  /**
   * What to bring back.
   *
   * @param schedule the one whose repository is read
   * @param backup as the user gave it; empty for the newest
   * @param revisionBump how many more revisions the restore skips
   */
  record Request(String schedule, String backup, long revisionBump, boolean isRehearsal) {}

  /** The services are all that the backup has. */
  record Result(String backupId, List<String> services) {}

  /** Every restore skips more revisions than this, so the revision shows whether it has ended. */
  private static final long UNRESTORED_REVISIONS = 1_000_000_000;

  private final SwarmSession session;
  private final RecoveryFile file;
  private final Request request;
  private final Output output;

  Rebuild(SwarmSession session, RecoveryFile file, Request request, Output output) {
    this.session = session;
    this.file = file;
    this.request = request;
    this.output = output;
  }

  /**
   * Shows a problem with the repository, or with a cluster that exists, before anything changes.
   */
  void checkBeforeInstalling() {
    if (session.hasSwarm()) {
      session.requireManager();
      // The driver is deployed once the nodes serve.
      if (Deployment.read(session.swarm()).agent() != null) {
        try (ClusterConnection cluster = ClusterConnection.loggedIn(session)) {
          requireNewOrBegun(cluster.client(), cluster.status());
        }
        return;
      }
    }
    Set<String> others = SwarmSchedules.of(file).without(request.schedule()).byName().keySet();
    try {
      var _ = inRepository("", backups -> backups.chooseForNewCluster(request.backup()));
    } catch (TrivetException e) {
      if (others.isEmpty()) {
        throw e;
      }
      throw new CommandFailure(
          e,
          "to use another repository of this file, add --schedule " + String.join(" or ", others));
    }
  }

  /** The revision is 1 in a new cluster, and 0 during a restore. */
  private void requireNewOrBegun(TrivetClient client, ClusterStatusResponse status) {
    if (!Files.exists(markOf(status))
        && (status.getRevision() > 1 || !client.volumes().list().isEmpty())) {
      throw new CommandFailure(
          ErrorCode.RESTORE_REFUSED.exception(
              "this cluster has data, and a rebuild needs a new one"),
          "run it on new servers; 'trivet swarm restore' and 'trivet swarm redeploy' bring back single stacks");
    }
  }

  private Path markOf(ClusterStatusResponse status) {
    return session
        .options()
        .clientDirectory()
        .toAbsolutePath()
        .resolve("rebuild-" + status.getClusterId());
  }

  /** Needs the installed cluster. */
  Result run() {
    RecoverySecrets secrets = new RecoverySecrets(session);
    secrets.requireClusterSecret(file);
    try (ClusterConnection cluster = ClusterConnection.loggedIn(session)) {
      ClusterStatusResponse status = cluster.status();
      requireNewOrBegun(cluster.client(), status);
      Path mark = markOf(status);
      Result result =
          inRepository(
              status.getClusterId(),
              backups -> {
                String id = restoreData(backups, cluster.client(), status.getRevision(), mark);
                ServiceBackups.Stacks stacks = backups.stacksAsOf(id);
                secrets.create(file, stacks.swarm());
                List<String> services = deploy(stacks, cluster.client());
                if (!request.isRehearsal()) {
                  restoreWebhooks(backups, cluster.client(), id);
                  // Only now, or a backup without the stacks would become the newest.
                  SwarmSchedules schedules = SwarmSchedules.of(file);
                  new RepositorySetup(session, RepositoryServices.Kind.BACKUP)
                      .start(schedules.forService(), "");
                  var _ =
                      ManagerLogin.writeRepositories(
                          session, schedules, session.swarm().secrets().keySet());
                }
                return new Result(id, services);
              });
      Files.deleteIfExists(mark);
      return result;
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot finish the rebuild: " + FileErrors.reason(e), e);
    }
  }

  /** Returns the backup's ID. */
  private String restoreData(
      ServiceBackups backups, TrivetClient client, long revision, Path mark) {
    String begun = read(mark);
    String id = backups.chooseForNewCluster(request.backup().isEmpty() ? begun : request.backup());
    if (revision > UNRESTORED_REVISIONS) {
      if (!id.equals(begun)) {
        throw ErrorCode.RESTORE_REFUSED.exception(
            "this cluster has backup %s already; to start again, run 'trivet swarm uninstall --delete-data'"
                .formatted(begun));
      }
      session.progress().say("backup " + id + " is restored already");
      return id;
    }
    var _ = ClientConfiguration.writePrivate(mark, id);
    session.progress().say("restore backup " + id);
    RestoreReport report = backups.restoreEverything(client, id, request.revisionBump());
    session.progress().say(describe(report));
    if (report.getLostTotal() > 0) {
      throw new CommandFailure(
          (report.getDamageCount() > 0 ? ErrorCode.PARTLY_RESTORED : ErrorCode.DATA_LOST)
              .exception(
                  "backup %s lacks what is listed as lost; the rest is restored, and no service is started yet"
                      .formatted(id)),
          "restore that from another backup or do without it, and run this command again");
    }
    return id;
  }

  private static String describe(RestoreReport report) {
    List<Section> sections = report.getSectionsList();
    return "restored the keys, %d volumes and %d buckets, with %s"
        .formatted(
            sections.stream().filter(each -> each.getKind() == Section.Kind.VOLUME).count(),
            sections.stream().filter(each -> each.getKind() == Section.Kind.BUCKET).count(),
            ByteSize.format(sections.stream().mapToLong(Section::getSizeBytes).sum()));
  }

  private List<String> deploy(ServiceBackups.Stacks stacks, TrivetClient client) {
    var _ =
        new Redeployment(session.manager(), session.progress(), stacks.swarm())
            .run(List.of(), stacks.unrestoredIn(client), _ -> {});
    return stacks.swarm().getServicesList().stream()
        .map(each -> each.getService().getName())
        .toList();
  }

  /** One that the cluster rejects must not leave it without backups. */
  private void restoreWebhooks(ServiceBackups backups, TrivetClient client, String id) {
    try {
      backups.restoreWebhooks(client, id);
    } catch (CommandFailure e) {
      session.progress().say("warning: " + e.getMessage() + "; see 'trivet webhook set'");
    }
  }

  private <T> T inRepository(String cluster, Function<ServiceBackups, T> work) {
    return SwarmRepository.use(
        ScheduledRepository.of(SwarmSchedules.of(file).require(request.schedule())),
        session,
        cluster,
        output,
        work);
  }

  private static String read(Path mark) {
    try {
      return Files.exists(mark) ? Files.readString(mark).strip() : "";
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot read " + mark + ": " + FileErrors.reason(e), e);
    }
  }
}
