package dev.trivet.cli.swarm;

import dev.trivet.cli.backup.BackupChangeKeyCommand;
import dev.trivet.cli.backup.Intervals;
import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.backup.RetentionOptions;
import dev.trivet.cli.backup.ServiceCommand;
import dev.trivet.cli.backup.ServiceCommands;
import dev.trivet.common.ScheduleNames;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.commands.ManagerLogin;
import dev.trivet.installer.commands.RepositorySetup;
import dev.trivet.installer.commands.ScheduledRepository;
import dev.trivet.installer.deployment.RepositoryServices.Kind;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.StoredService;
import dev.trivet.installer.deployment.SwarmSchedules;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.restore.RecoverySecrets;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.definitions.RecoveryFile;
import dev.trivet.proto.definitions.StoredCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

@Command(
    name = "backup",
    description = "Schedule backups to S3 or SFTP, with retention and regular verification.",
    footer = {
      "",
      "The first backup starts at once. Run again, it keeps the options that are left out, and a",
      "--keep option of 0 ends that rule. A new schedule without --repo-key-file gets a key.",
      "It writes trivet-recovery.json to the client directory: keep a copy of that elsewhere.",
      "backup.env beside it has the repository's variables, for commands such as 'backup ls'.",
      "Example: trivet swarm backup --every 1h --keep-hourly 24 --keep-daily 7"
    })
final class SwarmBackupCommand extends RepositoryServiceCommand {
  /** From which on the cluster knows further schedules, and every service reads a changed key. */
  private static final int SCHEDULES_LEVEL = 11;

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Add, change or remove a further schedule, which has its own repository.")
  private String typedName = "";

  @Option(
      names = "--every",
      paramLabel = "DURATION",
      defaultValue = "6h",
      description = "The interval of the backups (default: ${DEFAULT-VALUE}).")
  private String every = "";

  @Option(
      names = "--verify-every",
      paramLabel = "DURATION",
      defaultValue = Intervals.VERIFY_EVERY,
      description =
          "How often to read and check the repository, or 'never' (default: ${DEFAULT-VALUE}).")
  private String verifyEvery = "";

  @Mixin private final RetentionOptions keep = new RetentionOptions();

  @Option(
      names = "--no-stacks",
      description =
          "Save no stacks in any schedule, and mount no Docker socket; =false saves them again.")
  private boolean omitsStacks;

  @Option(names = "--no-encryption", description = "Make no key if none is given.")
  private boolean mayBePlain;

  @Option(names = "--now", description = "Only run the schedules' backups now, and wait for them.")
  private boolean backsUpNow;

  @Option(
      names = "--change-key",
      description = "Give the repository a new key, without copying its data.")
  private boolean changesKey;

  @Option(
      names = "--new-key-file",
      paramLabel = "FILE",
      description = "The key for --change-key (default: a random one).")
  private @Nullable Path newKeyFile;

  @Option(
      names = "--recovery-file-only",
      description = "Only write the recovery file and backup.env again.")
  private boolean onlyWritesFile;

  @Override
  public Integer call() {
    String name = ScheduleNames.parse(typedName);
    requireOneAction();
    String newKey =
        newKeyFile == null ? Secrets.randomText() : RepositoryOptions.passphrase(newKeyFile);
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      RepositorySetup setup = new RepositorySetup(session, Kind.BACKUP);
      Optional<StoredService> stored = StoredService.read(session, Kind.BACKUP);
      SwarmSchedules before =
          stored.map(each -> SwarmSchedules.of(each.command())).orElse(SwarmSchedules.NONE);
      Consumer<SwarmSchedules> deploy =
          next -> {
            setup.start(next.forService(), stored.map(StoredService::password).orElse(""));
            writeFiles(session, next);
          };
      if (backsUpNow) {
        var _ = before.require(name);
        showBackups(setup.backUpNow(typedName.isBlank() ? before.byName().keySet() : Set.of(name)));
        return 0;
      }
      if (removes && name.equals(ScheduleNames.DEFAULT)) {
        requireNoFurther(before);
        setup.remove();
        showService(Kind.BACKUP, false, Json.object());
        return 0;
      }
      if (onlyWritesFile) {
        writeFiles(session, before);
      } else if (removes) {
        requireKnown(name, before, setup);
        deploy.accept(before.without(name));
      } else {
        if (changesKey || ScheduleNames.isFurther(name)) {
          requireLevel(setup);
        }
        if (changesKey) {
          var _ = before.require(name);
        }
        SwarmSchedules next = configure(session, name, before);
        if (changesKey) {
          changeKey(session, name, next, newKey, deploy);
        } else {
          deploy.accept(next);
        }
      }
      showResult(session);
      return 0;
    }
  }

  private void requireOneAction() {
    if (Stream.of(removes, onlyWritesFile, backsUpNow, changesKey).filter(each -> each).count()
        > 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "give only one of --remove, --recovery-file-only, --now and --change-key");
    }
    if (newKeyFile != null && !changesKey) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--new-key-file needs --change-key");
    }
    if (repo.namesSchedule()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("this command takes a schedule as --name");
    }
    for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
      if (backsUpNow
          && option
              .longestName()
              .matches("--(repo|keep|no-|every|verify|region|access-key|secret-key).*")) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "--now changes nothing, so it takes no "
                + option.longestName()
                + "; a change also starts a backup");
      }
    }
  }

  private static void requireNoFurther(SwarmSchedules schedules) {
    if (schedules.byName().size() > 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the service also runs the schedules %s; remove those first with --name, or give this one another --repo"
              .formatted(
                  String.join(", ", schedules.without(ScheduleNames.DEFAULT).byName().keySet())));
    }
  }

  /** After an interrupted removal, only the cluster still knows the schedule. */
  private static void requireKnown(String name, SwarmSchedules schedules, RepositorySetup setup) {
    if (setup.status().getBackup().getFurtherList().stream()
        .noneMatch(each -> each.getScheduleName().equals(name))) {
      var _ = schedules.require(name);
    }
  }

  private static void requireLevel(RepositorySetup setup) {
    int level = setup.status().getFeatureLevel();
    if (level < SCHEDULES_LEVEL) {
      throw ErrorCode.UPGRADE_NOT_FINALIZED.exception(
          "--name and --change-key need feature level %d, and the cluster is at level %d"
              .formatted(SCHEDULES_LEVEL, level));
    }
  }

  /** The schedules with this one as the options say. Its repository exists afterwards. */
  private SwarmSchedules configure(SwarmSession session, String name, SwarmSchedules before) {
    Path clientDirectory = session.options().clientDirectory();
    StoredCommand former = before.byName().getOrDefault(name, StoredCommand.getDefaultInstance());
    String formerKey = former.getFilesOrDefault(SwarmSchedules.KEY_OPTION, "");
    if (!before.byName().isEmpty()) {
      // The user's variables may name these files, and another manager may have changed the keys.
      var _ = ScheduledRepository.writeAll(before, clientDirectory);
    }
    KeptOptions kept = kept();
    kept.takeFrom(
        former.toBuilder().removeFiles(SwarmSchedules.KEY_OPTION).build(),
        ScheduledRepository.directoryOf(clientDirectory, name));
    keep.dropZeros();
    before.requireRoom(name, repo.forService(List.of()).arguments());
    boolean isPlain = mayBePlain && (formerKey.isEmpty() || kept.isGiven("--no-encryption"));
    Supplier<Path> defaultKey =
        () -> {
          Path file = RecoveryFiles.keyFileIn(keyDirectory(session, name), formerKey);
          session.progress().say("use the key in " + file);
          return file;
        };
    ServiceCommand command =
        new ServiceCommands(repo, output)
            .backup(every, verifyEvery, keep, isPlain ? null : defaultKey);
    session.progress().say("the schedule " + name + " runs: " + command);
    return before
        .with(name, command.stored())
        .withStacks(!(kept.isGiven("--no-stacks") ? omitsStacks : before.omitsStacks()));
  }

  /** The old key works until the service and the recovery file have the new one. */
  private void changeKey(
      SwarmSession session,
      String name,
      SwarmSchedules schedules,
      String key,
      Consumer<SwarmSchedules> deploy) {
    StoredCommand changed =
        schedules.require(name).toBuilder().putFiles(SwarmSchedules.KEY_OPTION, key).build();
    var _ =
        repo.use(
            output,
            repository -> {
              repository.changeKey(
                  key,
                  () -> {
                    Path file = RecoveryFiles.replaceKey(keyDirectory(session, name), key);
                    session.progress().say("the new key is in " + file);
                    deploy.accept(schedules.with(name, changed));
                  });
              return repository;
            });
    output.hint(BackupChangeKeyCommand.OLD_KEY);
    output.hint(
        "Your copy of the recovery file, and any standby, cannot open the repository until they get the new key.");
  }

  private static Path keyDirectory(SwarmSession session, String name) {
    Path directory = session.options().clientDirectory();
    return ScheduleNames.isFurther(name)
        ? ScheduledRepository.directoryOf(directory, name)
        : directory;
  }

  private static void writeFiles(SwarmSession session, SwarmSchedules schedules) {
    Set<String> secrets = session.swarm().secrets().keySet();
    RecoveryFile.Builder content = new RecoverySecrets(session).collect(schedules);
    schedules
        .byName()
        .forEach((name, command) -> {
          if (!command.containsFiles(SwarmSchedules.KEY_OPTION)) {
            session
                .progress()
                .say(
                    "warning: the repository has no key, so backups of the schedule "
                        + name
                        + " lack stacks and webhooks");
          }
        });
    RecoveryFiles.write(recoveryFile(session), content, session.progress()::say);
    Path variables = ManagerLogin.writeRepositories(session, schedules, secrets);
    session.progress().say("wrote the repository's variables for other commands to " + variables);
  }

  private static Path recoveryFile(SwarmSession session) {
    return session.options().clientDirectory().toAbsolutePath().resolve(RecoveryFiles.NAME);
  }

  private void showResult(SwarmSession session) {
    Path file = recoveryFile(session);
    showService(Kind.BACKUP, true, Json.object().put("recovery_file", file.toString()));
    output.hint(
        "Copy %s to a safe place away from these servers. It has all keys that 'trivet swarm rebuild' needs after their loss."
            .formatted(file));
    if (ContainerFiles.isEphemeral(file)) {
      output.hint(
          "warning: that file is removed with this container; mount its directory, and run the command with --recovery-file-only");
    }
  }

  private void showBackups(List<BackupStatus> schedules) {
    Map<String, String> made = new LinkedHashMap<>();
    List<String> failures = new ArrayList<>();
    for (BackupStatus each : schedules) {
      if (each.getLast().getError().isEmpty()) {
        made.put(ScheduleNames.of(each), each.getLast().getBackupId());
      } else {
        failures.add(
            "the backup of the schedule %s failed: %s"
                .formatted(ScheduleNames.of(each), each.getLast().getError()));
      }
    }
    show(
        Json.object().put("backups", made),
        List.copyOf(made.values()),
        () ->
            made.forEach(
                (name, id) -> output.line("the schedule " + name + " has made backup " + id)));
    if (!failures.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(String.join("; ", failures));
    }
  }
}
