package dev.trivet.cli.swarm;

import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.backup.KeyFiles;
import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.backup.ServiceBackups;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.commands.ScheduledRepository;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.RepositoryServices;
import dev.trivet.installer.deployment.SwarmSchedules;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** The options of a repository. Without them, it is that of {@code trivet swarm backup}. */
final class SwarmRepository {
  private record Opened(Storage storage, Repository.Options options) {}

  @Mixin private final RepositoryOptions repo = new RepositoryOptions();

  <T> T use(
      SwarmSession session,
      ClusterConnection cluster,
      Output output,
      Function<ServiceBackups, T> work) {
    String id = cluster.status().getClusterId();
    return repo.isGiven() && !repo.namesSchedule()
        ? use(this::open, session, id, output, work)
        : use(scheduled(session), session, id, output, work);
  }

  boolean isAvailable(SwarmSession session) {
    return repo.isGiven()
        || session.swarm().findService(RepositoryServices.Kind.BACKUP.serviceName()) != null;
  }

  /**
   * Works with the repository of a schedule.
   *
   * @param cluster the ID of the cluster to restore into; empty if there is none yet
   */
  static <T> T use(
      ScheduledRepository scheduled,
      SwarmSession session,
      String cluster,
      Output output,
      Function<ServiceBackups, T> work) {
    return use(progress -> openScheduled(scheduled, progress), session, cluster, output, work);
  }

  private static <T> T use(
      Function<ProgressBar, Opened> opener,
      SwarmSession session,
      String cluster,
      Output output,
      Function<ServiceBackups, T> work) {
    try (ProgressBar progress = new ProgressBar(output)) {
      Opened opened = opener.apply(progress);
      try (Storage storage = opened.storage()) {
        session.progress().say("read the repository " + storage.location());
        Repository repository = Repository.open(storage, opened.options());
        try (var _ = repository.lockForReading()) {
          return work.apply(new ServiceBackups(repository, cluster));
        }
      }
    }
  }

  private ScheduledRepository scheduled(SwarmSession session) {
    SwarmSchedules schedules = SwarmSchedules.read(session);
    if (schedules.byName().isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "give the repository with --repo, because 'trivet swarm backup' has set up none");
    }
    return ScheduledRepository.of(schedules.require(repo.scheduleName()));
  }

  private Opened open(ProgressBar progress) {
    Repository.Options options = repo.options(progress);
    return new Opened(repo.storage(), options);
  }

  /** The keys are in files only while the options are read. */
  private static Opened openScheduled(ScheduledRepository scheduled, ProgressBar progress) {
    try (KeyFiles keys = new KeyFiles()) {
      List<String> arguments = new ArrayList<>(scheduled.arguments());
      arguments.addAll(keys.optionsFor(scheduled.files()));
      return CommandLine.populateCommand(new SwarmRepository(), arguments.toArray(String[]::new))
          .open(progress);
    }
  }
}
