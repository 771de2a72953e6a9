package dev.trivet.cli.swarm;

import dev.trivet.archive.DirectoryMirror;
import dev.trivet.archive.VolumeArchives;
import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.adopt.Adoption;
import dev.trivet.installer.adopt.Archives;
import dev.trivet.installer.compose.ComposeProject;
import dev.trivet.installer.deployment.SwarmSession;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "adopt",
    description = "Move a Compose project or a stack, with its data, onto Trivet volumes.",
    footer = {
      "",
      "Run it as root on the server with the data, which it only reads.",
      "Example: trivet swarm adopt /srv/blog"
    })
final class SwarmAdoptCommand extends SessionCommand {
  @Parameters(
      paramLabel = "PATH",
      arity = "0..*",
      description = "The project's directory or files (default: .).")
  private List<Path> paths = List.of();

  @Option(names = "--project-name", paramLabel = "NAME", description = "As for Compose.")
  private String projectName = "";

  @Option(names = "--env-file", paramLabel = "FILE", description = "As for Compose.")
  private List<Path> variableFiles = List.of();

  @Option(names = "--profile", paramLabel = "NAME", description = "As for Compose.")
  private List<String> profiles = List.of();

  @Option(
      names = "--from-stack",
      paramLabel = "NAME",
      description = "The files are deployed as this stack.")
  private String oldStack = "";

  @Option(
      names = "--stack",
      paramLabel = "NAME",
      description = "The new stack (default: the project's name).")
  private String stack = "";

  @Option(
      names = "--stack-file",
      paramLabel = "FILE",
      description = "Write this, not STACK.stack.yml.")
  private @Nullable Path stackFile;

  @Option(
      names = "--keep-local",
      paramLabel = "SOURCE",
      description = "Leave this volume or path on its server.")
  private List<String> keptLocal = List.of();

  @Option(names = "--spares", description = "Give each database two spares.")
  private boolean wantsSpares;

  @Option(
      names = "--job",
      paramLabel = "SERVICE",
      split = ",",
      description = "This service runs to an end.")
  private List<String> jobs = List.of();

  @Option(
      names = "--not-job",
      paramLabel = "SERVICE",
      split = ",",
      description = "This service keeps running.")
  private List<String> notJobs = List.of();

  @Option(
      names = "--undo",
      description = "Go back to the old containers and data, and remove the stack and its volumes.")
  private boolean undoes;

  @Option(
      names = "--dry-run",
      description = "Only show the plan, write the stack file, and let swarm check it.")
  private boolean isDryRun;

  @Mixin private final Confirmation confirmation = new Confirmation();

  @Override
  public Integer call() {
    Adoption.Request request =
        new Adoption.Request(
            source(),
            stack.strip(),
            stackFile == null ? null : absolute(stackFile),
            keptLocal,
            wantsSpares,
            jobs,
            notJobs);
    try (SwarmSession session = open(isDryRun)) {
      Adoption.Result result =
          undoes
              ? Adoption.undo(session, request, new Tar(), new Terminal())
              : Adoption.run(session, request, new Tar(), new Terminal());
      Json json =
          Json.object()
              .put("stack", result.stack())
              .put("stack_file", result.stackFile())
              .put("deploy_command", result.deployCommand())
              .put("way_back", result.wayBack());
      show(json, List.of(result.stack()), () -> print(result));
      return 0;
    }
  }

  private ComposeProject.Source source() {
    List<Path> given =
        (paths.isEmpty() ? List.of(Path.of(".")) : paths)
            .stream().map(SwarmAdoptCommand::absolute).toList();
    boolean isDirectory = given.size() == 1 && Files.isDirectory(given.getFirst());
    for (Path path : given) {
      if (!isDirectory && !Files.isRegularFile(path)) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            path + " is not a file; give one directory, or the project's files");
      }
    }
    List<String> options = new ArrayList<>();
    variableFiles.forEach(file -> options.add("--env-file=" + absolute(file)));
    profiles.forEach(profile -> options.add("--profile=" + profile));
    boolean isStack = !oldStack.isBlank();
    if (isStack && (isDirectory || !options.isEmpty() || !(projectName + stack).isBlank())) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--from-stack needs the stack's files, and excludes --stack and the options of Compose");
    }
    return new ComposeProject.Source(
        isDirectory ? given.getFirst() : absolute(given.getFirst().resolveSibling(".")),
        isDirectory ? List.of() : given,
        (isStack ? oldStack : projectName).strip(),
        options,
        isStack);
  }

  private static Path absolute(Path path) {
    return path.toAbsolutePath().normalize();
  }

  private void print(Adoption.Result result) {
    if (undoes) {
      output.line(
          isDryRun
              ? "dry run: the adoption can be undone"
              : "The application runs on its old data.");
      return;
    }
    if (isDryRun) {
      output.line("dry run: nothing but the stack's files was written");
      return;
    }
    output.line("The stack " + result.stack() + " runs. The old data is unchanged.");
    output.line("");
    output.line("To deploy changes to its file:");
    output.line("  " + result.deployCommand());
    output.line("To go back to the old data, without what was written since:");
    result.wayBack().forEach(command -> output.line("  " + command));
    output.line("Next, try a failover with 'trivet swarm drill SERVICE'.");
  }

  private final class Terminal implements Adoption.User {
    @Override
    public void show(String line) {
      output.hint(line);
    }

    @Override
    public void confirm(String question) {
      confirmation.require(question);
    }
  }

  private final class Tar implements Archives {
    @Override
    public Mirror mirror(TrivetClient client, String volume, Path directory) {
      DirectoryMirror mirror =
          new DirectoryMirror(client, volume, directory, InstantSource.system());
      return new Mirror() {
        @Override
        public long copy(boolean isLast) throws IOException {
          return mirror.copy(isLast);
        }

        @Override
        public long readBytes() {
          return mirror.readBytes();
        }

        @Override
        public void close() {
          mirror.close();
        }
      };
    }

    @Override
    public boolean skipsUnchangedFiles(Path directory) throws IOException {
      return DirectoryMirror.skipsUnchangedFiles(directory);
    }

    @Override
    public long exportVolume(TrivetClient client, String volume, OutputStream tar)
        throws IOException {
      return VolumeArchives.write(client, volume, _ -> false, tar, this::warn).getEntries();
    }

    private void warn(String warning) {
      output.hint("warning: " + warning);
    }
  }
}
