package dev.trivet.cli.files;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.proto.cli.TransferSummary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "cp",
    description = "Copy files into, out of or between volumes.",
    footer = {
      "The source may be mounted. A target volume must be shared or not mounted.",
      "Each file appears only when it is complete. -o value prints the number of entries.",
      "Example: trivet volume files cp -r ./site/. data:/www"
    })
final class FilesCpCommand implements Callable<Integer> {
  private static final String STANDARD_STREAM = "-";

  @Mixin private final Connection connection = new Connection();
  @Mixin private final Output output = new Output();

  @Parameters(
      arity = "2..*",
      paramLabel = "PATH",
      description =
          "The sources, then the target. Each is VOLUME[@SNAPSHOT]:PATH, a local path, or -"
              + " for standard input or output. DIRECTORY/. is what a directory contains.")
  private List<String> arguments = List.of();

  @Option(
      names = {"-r", "-R", "--recursive"},
      description = "Copy directories with all that they contain.")
  private boolean isRecursive;

  @Option(names = "--same-owner", description = "Give each copy the user and group of its source.")
  private boolean keepsOwners;

  @Override
  public Integer call() throws IOException {
    List<String> sources = arguments.subList(0, arguments.size() - 1);
    String target = arguments.getLast();
    if (arguments.contains("")) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a path cannot be empty");
    }
    if (!FileAddress.isRemote(target) && !sources.stream().allMatch(FileAddress::isRemote)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the source or the target must be in a volume: write it as VOLUME:PATH");
    }
    if (target.equals(STANDARD_STREAM)) {
      return new FilesCommand().print(connection, sources);
    }
    if (!FileAddress.isRemote(target)) {
      ContainerFiles.requirePersistent(Path.of(target));
    }
    TransferSummary summary;
    try (ProgressBar progress = ProgressBar.onTerminal()) {
      TreeCopy copy =
          new TreeCopy(
              progress,
              keepsOwners,
              warning ->
                  progress.print(() -> output.hint("warning: " + FileNames.printable(warning))));
      OpenVolumes.use(connection, volumes -> copyAll(volumes, sources, target, copy));
      if (copy.skipped() > 0) {
        throw new CommandFailure(
            ErrorCode.CHECK_FAILED.exception(
                "the copy lacks " + FilesCommand.entries(copy.skipped()) + "; all else is copied"),
            "'trivet volume export' and 'trivet volume import' also copy pipes and devices");
      }
      summary = copy.summary();
    }
    output.show(
        () -> summary,
        () -> List.of(Long.toString(summary.getCopied())),
        () ->
            output.line(
                "copied "
                    + FilesCommand.entries(summary.getCopied())
                    + " with "
                    + summary.getCopiedBytes()
                    + " bytes"));
    return 0;
  }

  private void copyAll(OpenVolumes volumes, List<String> sources, String named, TreeCopy copy)
      throws IOException {
    Path target =
        FileAddress.isRemote(named) ? volumes.forWriting(FileAddress.parse(named)) : Path.of(named);
    PosixFileAttributes existing = TreeCopy.find(target);
    boolean isInto =
        named.endsWith("/") || sources.size() > 1 || (existing != null && existing.isDirectory());
    if (isInto && existing != null && !existing.isDirectory()) {
      throw ErrorCode.NOT_A_DIRECTORY.exception(named + " is not a directory");
    }
    if (sources.contains(STANDARD_STREAM)) {
      if (isInto) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "standard input must be the only source, and the target a file");
      }
      copy.stream(System.in, target);
      return;
    }
    Map<Path, Path> targets = new LinkedHashMap<>();
    Set<Path> taken = new HashSet<>();
    for (String each : new LinkedHashSet<>(sources)) {
      Path source =
          FileAddress.isRemote(each) ? volumes.forReading(FileAddress.parse(each)) : Path.of(each);
      if (Files.readAttributes(source, BasicFileAttributes.class).isDirectory() && !isRecursive) {
        throw new CommandFailure(
            ErrorCode.IS_A_DIRECTORY.exception(each + " is a directory"), "add -r to copy it");
      }
      boolean hasName =
          source.getFileName() != null && !source.endsWith(".") && !source.endsWith("..");
      Path destination = isInto && hasName ? TreeCopy.namesake(target, source) : target;
      if (hasName && !taken.add(destination)) {
        throw ErrorCode.INVALID_ARGUMENT.exception("two sources would both become " + destination);
      }
      targets.put(source, destination);
      copy.expect(source);
    }
    for (Map.Entry<Path, Path> each : targets.entrySet()) {
      copy.copy(each.getKey(), each.getValue(), each.getValue().equals(target));
    }
  }
}
