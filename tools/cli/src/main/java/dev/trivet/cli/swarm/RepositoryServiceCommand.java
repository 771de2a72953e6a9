package dev.trivet.cli.swarm;

import dev.trivet.cli.backup.FollowOptions;
import dev.trivet.cli.backup.Intervals;
import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.backup.RetentionOptions;
import dev.trivet.cli.backup.ServiceCommand;
import dev.trivet.cli.backup.ServiceCommands;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.commands.RepositorySetup;
import dev.trivet.installer.commands.ScheduledRepository;
import dev.trivet.installer.deployment.RepositoryServices;
import dev.trivet.installer.deployment.RepositoryServices.Kind;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.restore.RecoverySecrets;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.proto.definitions.RecoveryFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code trivet swarm backup} and {@code trivet swarm standby}. */
abstract class RepositoryServiceCommand extends SessionCommand {
  @Option(
      names = "--remove",
      description = "Remove the service and its secrets. The repository stays.")
  private boolean removes;

  @Mixin private final RepositoryOptions repo = new RepositoryOptions();

  private final Kind kind;

  private RepositoryServiceCommand(Kind kind) {
    this.kind = kind;
  }

  abstract ServiceCommand command(ServiceCommands factory, SwarmSession session);

  /** Whether the service is to stay as it is. */
  boolean keepsService() {
    return false;
  }

  /** Returns the file that the user must keep elsewhere; null if there is none. */
  @Nullable Path writeRecoveryFile(SwarmSession session) {
    return null;
  }

  @Override
  public Integer call() {
    if (removes && keepsService()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give --remove or --recovery-file-only, not both");
    }
    Path file;
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      RepositorySetup setup = new RepositorySetup(session, kind);
      if (removes) {
        setup.remove();
      } else if (!keepsService()) {
        ServiceCommand command = command(new ServiceCommands(repo, output), session);
        setup.start(command.arguments(), command.files());
      }
      file = removes ? null : writeRecoveryFile(session);
    }
    String name = kind.serviceName();
    Json json = Json.object().put("service", name).put("running", !removes);
    if (file != null) {
      json.put("recovery_file", file.toString());
    }
    show(
        json,
        List.of(name),
        () ->
            output.line(
                "the service "
                    + name
                    + (removes
                        ? " is removed"
                        : " runs; 'trivet cluster status' shows its results")));
    if (file != null) {
      output.hint(
          "Copy %s to a safe place away from these servers. It has all keys that 'trivet swarm rebuild' needs after their loss."
              .formatted(file));
      if (ContainerFiles.isEphemeral(file)) {
        output.hint(
            "warning: that file is removed with this container; mount its directory, and run the command with --recovery-file-only");
      }
    }
    return 0;
  }

  @Command(
      name = "backup",
      description = "Schedule backups to S3 or SFTP, with retention and regular verification.",
      footer = {
        "",
        "The first backup starts at once. To change the schedule, run it again with all options.",
        "Without --repo-key-file, it keeps the schedule's key, or makes one as backup.key.",
        "It writes trivet-recovery.json to the client directory: keep a copy of that elsewhere.",
        "backup.env beside it has the repository's variables, for commands such as 'backup ls'.",
        "Example: trivet swarm backup --every 1h --keep-hourly 24 --keep-daily 7"
      })
  static final class Backup extends RepositoryServiceCommand {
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

    @Option(names = "--no-stacks", description = "Save no stacks, and mount no Docker socket.")
    private boolean omitsStacks;

    @Option(
        names = "--recovery-file-only",
        description = "Only write the recovery file and backup.env again.")
    private boolean onlyWritesFile;

    @Option(names = "--no-encryption", description = "Make no key if none is given.")
    private boolean mayBePlain;

    Backup() {
      super(Kind.BACKUP);
    }

    @Override
    boolean keepsService() {
      return onlyWritesFile;
    }

    private static Path defaultKey(SwarmSession session) {
      String scheduled =
          ScheduledRepository.read(session)
              .map(old -> old.files().getOrDefault("repo-key-file", ""))
              .orElse("");
      Path file = RecoveryFiles.keyFileIn(session.options().clientDirectory(), scheduled);
      session.progress().say("use the key in " + file);
      return file;
    }

    @Override
    Path writeRecoveryFile(SwarmSession session) {
      RecoveryFile.Builder content = new RecoverySecrets(session).collect();
      if (!content.containsBackupFiles("repo-key-file")) {
        session
            .progress()
            .say("warning: the repository has no key, so backups lack stacks and webhooks");
      }
      Path file = session.options().clientDirectory().toAbsolutePath().resolve(RecoveryFiles.NAME);
      RecoveryFiles.write(file, content, session.progress()::say);
      Path variables =
          ScheduledRepository.of(content.build())
              .writeVariables(session.options().clientDirectory());
      session.progress().say("wrote the repository's variables for other commands to " + variables);
      return file;
    }

    @Override
    ServiceCommand command(ServiceCommands factory, SwarmSession session) {
      ServiceCommand command =
          factory.backup(every, verifyEvery, keep, mayBePlain ? null : () -> defaultKey(session));
      // Only an encrypted repository gets the stacks.
      if (omitsStacks || !command.files().containsKey("repo-key-file")) {
        return command;
      }
      List<String> arguments = new ArrayList<>(command.arguments());
      arguments.add(RepositoryServices.READS_STACKS);
      return new ServiceCommand(arguments, command.files());
    }
  }

  @Command(
      name = "standby",
      description = "Make this swarm's empty cluster a standby that follows a repository.",
      footer = {
        "",
        "Runs 'trivet standby follow' as a service.",
        "Example: trivet swarm standby --repo sftp://me@nas/~/trivet --repo-ssh-key id_backup"
      })
  static final class Standby extends RepositoryServiceCommand {
    @Mixin private final FollowOptions follow = new FollowOptions();

    Standby() {
      super(Kind.STANDBY);
    }

    @Override
    ServiceCommand command(ServiceCommands factory, SwarmSession session) {
      return factory.standby(follow);
    }
  }
}
