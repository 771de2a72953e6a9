package dev.trivet.cli.swarm;

import dev.trivet.cli.backup.FollowOptions;
import dev.trivet.cli.backup.ServiceCommands;
import dev.trivet.docker.http.Json;
import dev.trivet.installer.commands.RepositorySetup;
import dev.trivet.installer.deployment.RepositoryServices.Kind;
import dev.trivet.installer.deployment.StoredService;
import dev.trivet.installer.deployment.SwarmSession;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "standby",
    description = "Make this swarm's empty cluster a standby that follows a repository.",
    footer = {
      "",
      "Runs 'trivet standby follow' as a service. Run again, it keeps the options that are left out.",
      "Example: trivet swarm standby --repo sftp://me@nas/~/trivet --repo-ssh-key id_backup"
    })
final class SwarmStandbyCommand extends RepositoryServiceCommand {
  @Mixin private final FollowOptions follow = new FollowOptions();

  @Override
  public Integer call() {
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      RepositorySetup setup = new RepositorySetup(session, Kind.STANDBY);
      if (removes) {
        setup.remove();
      } else {
        Optional<StoredService> stored = StoredService.read(session, Kind.STANDBY);
        Path files = session.options().clientDirectory().toAbsolutePath().resolve("standby");
        stored.ifPresent(service -> kept().takeFrom(service.command(), files));
        setup.start(
            new ServiceCommands(repo, output).standby(follow).stored(),
            stored.map(StoredService::password).orElse(""));
      }
    }
    showService(Kind.STANDBY, !removes, Json.object());
    return 0;
  }
}
