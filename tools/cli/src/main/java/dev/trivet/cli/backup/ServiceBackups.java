package dev.trivet.cli.backup;

import com.google.common.collect.Maps;
import dev.trivet.backup.LostData;
import dev.trivet.backup.PathRestore;
import dev.trivet.backup.RestoreTransfer;
import dev.trivet.backup.format.SavedIndex;
import dev.trivet.backup.repository.Repository;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.restore.Backups;
import dev.trivet.installer.restore.Redeployment;
import dev.trivet.localio.FileErrors;
import dev.trivet.nio.TrivetFileSystems;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.definitions.SavedSwarm;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A repository, for {@code trivet swarm restore}, {@code redeploy} and {@code rebuild}. */
public final class ServiceBackups implements Backups {
  /** The services of a backup, and the names of its volumes. */
  public record Stacks(String id, SavedSwarm swarm, Set<String> volumes) {
    /** Those of its volumes that the cluster lacks. */
    public Set<String> unrestoredIn(TrivetClient client) {
      Set<String> unrestored = new HashSet<>(volumes);
      client.volumes().list().forEach(volume -> unrestored.remove(volume.getName()));
      return unrestored;
    }
  }

  private final Repository repository;
  private final BackupFinder finder;
  private RestoreReport ofPaths = RestoreReport.getDefaultInstance();

  /** The cluster is the ID of the one to restore into. */
  public ServiceBackups(Repository repository, String cluster) {
    this.repository = repository;
    this.finder = new BackupFinder(repository, cluster);
  }

  /** The named backup, or else the newest that has these stacks or services. */
  public Stacks stacks(String id, List<String> names) {
    BackupSummary backup =
        finder.with(
            id,
            names.isEmpty() ? "stacks" : "definition of " + String.join(" and ", names),
            each -> each.getServices() > 0 && hasAll(swarmOf(each), names));
    return new Stacks(backup.getId(), swarmOf(backup), volumesOf(backup).keySet());
  }

  /** The full ID of the backup for a restore of everything. */
  public String chooseForNewCluster(String id) {
    return finder.toRestore(id, RestoreTransfer.Target.EVERYTHING).getId();
  }

  /** Restores everything, and lists what is lost. */
  public RestoreReport restoreEverything(TrivetClient client, String id, long revisionBump) {
    BackupSummary backup = repository.summary(id);
    finder.warnOfEmptied(backup, _ -> true);
    finder.noteLeftOut(backup);
    RestoreReport report =
        new RestoreTransfer(client, repository, backup, RestoreTransfer.Target.EVERYTHING)
            .runDespiteDamage(revisionBump);
    report.getDamageList().forEach(repository.progress()::note);
    LostData.lines(report.getLostNamesList(), report.getLostTotal())
        .forEach(repository.progress()::note);
    return report;
  }

  /**
   * The stacks of a backup or, if it has not read the swarm, of the last one before it with any.
   */
  public Stacks stacksAsOf(String id) {
    BackupSummary backup = repository.summary(id);
    if (!repository.openIndex(backup).definitions().hasSwarm()) {
      backup =
          finder
              .earlierThan(backup)
              .filter(each -> each.getServices() > 0)
              .findFirst()
              .orElse(backup);
      repository
          .progress()
          .note(
              "warning: backup %s lacks the stacks; %s"
                  .formatted(
                      id,
                      backup.getId().equals(id)
                          ? "deploy them from their files"
                          : "using those of " + backup.getId()));
    }
    return new Stacks(backup.getId(), swarmOf(backup), volumesOf(backup).keySet());
  }

  /** Sets those of a backup's webhooks that the cluster lacks. */
  public void restoreWebhooks(TrivetClient client, String id) {
    SavedWebhooks.restore(
        client,
        repository.openIndex(repository.summary(id)).definitions().getWebhooksList(),
        repository.progress()::note,
        set -> repository.progress().note("set webhook " + set.getName()));
  }

  private static boolean hasAll(SavedSwarm swarm, List<String> names) {
    return names.stream().noneMatch(name -> Redeployment.named(swarm, name).isEmpty());
  }

  private SavedSwarm swarmOf(BackupSummary backup) {
    return repository.openIndex(backup).definitions().getSwarm();
  }

  @Override
  public Content chooseWithPaths(String text, String volume, List<String> paths) {
    try (PathRestore restore = pathRestore(volume, paths)) {
      return contentOf(finder.withPaths(text, target(volume, ""), restore));
    }
  }

  @Override
  public boolean hasAny(Instant after, Instant limit, Function<Content, List<String>> needed) {
    return finder.hasAny(after, limit, each -> has(each, needed));
  }

  /** The newest backup up to a time that has a volume, also if it lacks some of its data. */
  public BackupSummary withVolume(String time, String volume) {
    return finder.with(time, "volume " + volume, each -> volumesOf(each).containsKey(volume));
  }

  private boolean has(BackupSummary backup, Function<Content, List<String>> needed) {
    Content content = contentOf(backup);
    return content.volumeBytes().keySet().containsAll(needed.apply(content));
  }

  private Content contentOf(BackupSummary backup) {
    SavedIndex index = repository.openIndex(backup);
    return new Content(
        backup.getId(),
        Instant.ofEpochMilli(backup.getTakenMillis()),
        Map.copyOf(
            Maps.transformValues(volumesOf(backup), each -> each.getSection().getSizeBytes())),
        index.leftOut().stream()
            .filter(each -> each.getKind() == Section.Kind.VOLUME)
            .map(Section::getName)
            .collect(Collectors.toSet()),
        index.definitions().getSwarm());
  }

  @Override
  public Content choose(String id, String what, Function<Content, List<String>> needed) {
    // All volumes come from one instant.
    BackupSummary backup = finder.with(id, what, each -> has(each, needed));
    Content content = contentOf(backup);
    List<String> volumes = needed.apply(content);
    volumesOf(backup)
        .forEach((name, section) -> {
          if (volumes.contains(name) && section.getLostTotal() > 0) {
            throw new CommandFailure(
                ErrorCode.DATA_LOST.exception(
                    "backup %s lacks some data of %s".formatted(backup.getId(), name)),
                "name a complete one from 'trivet backup ls', or restore single files with --path");
          }
        });
    finder.warnOfNamesakes(id, backup, volumes);
    finder.warnOfEmptied(
        backup, each -> each.getKind() == Section.Kind.VOLUME && volumes.contains(each.getName()));
    return content;
  }

  @Override
  public void restoreVolume(TrivetClient client, String id, String volume, String newName) {
    RestoreReport report;
    try {
      report =
          new RestoreTransfer(client, repository, repository.summary(id), target(volume, newName))
              .run();
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.REPOSITORY_DAMAGED
          ? new CommandFailure(
              e,
              "name a backup that 'trivet backup verify' finds intact, or restore the intact files with --path /")
          : e;
    }
    repository
        .progress()
        .note(
            "restored %s of %s"
                .formatted(ByteSize.format(report.getSections(0).getSizeBytes()), volume));
  }

  @Override
  public void restorePaths(
      TrivetClient client, String id, String volume, List<String> paths, String target) {
    try (PathRestore restore = pathRestore(volume, paths)) {
      BackupSummary backup = repository.summary(id);
      RestoreReport report =
          client.volumes().get(target).getShared()
              ? intoShared(restore, backup, client, target)
              : restore.intoVolume(backup, client, target);
      repository
          .progress()
          .note("restored %d files of %s".formatted(report.getRestoredFiles(), volume));
      ofPaths = report;
    }
  }

  /** Only the {@code java.nio} provider can join the mounts of a shared volume. */
  private static RestoreReport intoShared(
      PathRestore restore, BackupSummary backup, TrivetClient client, String target) {
    try (FileSystem files =
        TrivetFileSystems.open(
            client, target, Map.of("holder", "trivet swarm restore", "reopen", false))) {
      return restore.intoDirectory(backup, files.getPath("/"), new ProviderCalls(files));
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot write to " + target + ": " + FileErrors.describe(e), e);
    }
  }

  /**
   * Lists what {@link #restorePaths} has left out, and then fails. Call it once the services run.
   */
  public void requireNoLostFiles() {
    RestoreLosses.requireNoDamage(ofPaths, repository.progress()::note);
    if (ofPaths.getLostTotal() > 0) {
      LostData.lines(ofPaths.getLostNamesList(), ofPaths.getLostTotal())
          .forEach(repository.progress()::note);
      throw new CommandFailure(
          ErrorCode.DATA_LOST.exception(
              "backup %s is incomplete: it lacks what is listed as lost; the rest is restored"
                  .formatted(ofPaths.getBackupId())),
          "restore that from an earlier backup, or replace it");
    }
    RestoreLosses.requireNoFailure(ofPaths);
  }

  private PathRestore pathRestore(String volume, List<String> paths) {
    return new PathRestore(repository, volume, paths, PathRestore.Existing.REPLACE);
  }

  private static RestoreTransfer.Target target(String volume, String newName) {
    return new RestoreTransfer.Target(Section.Kind.VOLUME, volume, newName);
  }

  private Map<String, SectionIndex> volumesOf(BackupSummary backup) {
    return repository.openIndex(backup).headers().stream()
        .filter(each -> each.getSection().getKind() == Section.Kind.VOLUME)
        .collect(Collectors.toMap(each -> each.getSection().getName(), each -> each));
  }
}
