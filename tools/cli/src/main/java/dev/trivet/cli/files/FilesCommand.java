package dev.trivet.cli.files;

import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.options.FileAddress;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.StandardOutput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.cli.TransferSummary;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "files",
    description = "List, print, copy and remove a volume's files without mounting it.",
    subcommands = {
      FilesLsCommand.class,
      FilesDuCommand.class,
      FilesCpCommand.class,
      FilesHistoryCommand.class,
      FilesDiffCommand.class
    })
public final class FilesCommand {
  @Command(
      name = "cat",
      description = "Write files to standard output. The volume may be mounted.",
      footer = "Example: trivet volume files cat data:/config/app.yml")
  void print(
      @Mixin Connection connection,
      @Mixin RepositoryOptions backups,
      @Parameters(
              paramLabel = "VOLUME[@SNAPSHOT]:PATH",
              arity = "1..*",
              description = "The files. With --repo, SNAPSHOT may be a backup's ID.")
          List<String> arguments)
      throws IOException {
    List<FileAddress> addresses = arguments.stream().map(FileAddress::parse).toList();
    OpenVolumes.use(
        connection,
        backups,
        volumes -> {
          for (FileAddress address : addresses) {
            volumes.find(address, /* wantsContent= */ true).writeTo(new StandardOutput());
          }
        });
  }

  @Command(
      name = "rm",
      description = "Remove files for good. The volume must be shared or not mounted.",
      footer = {
        "-o value prints the number of removed entries.",
        "Example: trivet volume files rm -r data:/cache"
      })
  void remove(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(
              paramLabel = "VOLUME:PATH",
              arity = "1..*",
              description = "Files, links or empty directories.")
          List<String> arguments,
      @Option(
              names = {"-r", "-R", "--recursive"},
              description = "Remove directories with all that they contain.")
          boolean isRecursive,
      @Option(
              names = {"-f", "--force"},
              description = "Succeed if a path does not exist.")
          boolean ignoresMissing)
      throws IOException {
    List<FileAddress> addresses = arguments.stream().map(FileAddress::parse).toList();
    for (FileAddress address : addresses) {
      if (address.path().matches("(?s)/|.*/\\.\\.?/*")) {
        throw new CommandFailure(
            ErrorCode.INVALID_ARGUMENT.exception(
                "cannot remove a volume's root, '.' or '..': " + address.path()),
            "name the files to remove, or remove the volume with 'trivet volume rm'");
      }
    }
    Removal removal = new Removal(ignoresMissing);
    OpenVolumes.use(
        connection,
        new RepositoryOptions(),
        volumes -> {
          for (FileAddress address : addresses) {
            Files.walkFileTree(
                volumes.forWriting(address),
                Set.of(),
                isRecursive ? Integer.MAX_VALUE : 0,
                removal);
          }
        });
    output.result(
        TransferSummary.newBuilder().setDeleted(removal.count),
        Long.toString(removal.count),
        "removed " + entries(removal.count));
  }

  static String entries(long count) {
    return count + (count == 1 ? " entry" : " entries");
  }

  private static final class Removal extends SimpleFileVisitor<Path> {
    private final boolean ignoresMissing;
    private long count;

    Removal(boolean ignoresMissing) {
      this.ignoresMissing = ignoresMissing;
    }

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
      try {
        return delete(file);
      } catch (DirectoryNotEmptyException e) {
        throw new CommandFailure(
            ErrorCode.DIRECTORY_NOT_EMPTY.exception(FileErrors.describe(e), e),
            "add -r to remove all that it contains");
      }
    }

    @Override
    public FileVisitResult visitFileFailed(Path file, IOException error) throws IOException {
      if (ignoresMissing && error instanceof NoSuchFileException) {
        return FileVisitResult.CONTINUE;
      }
      throw error;
    }

    @Override
    public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException error)
        throws IOException {
      if (error != null) {
        throw error;
      }
      return delete(directory);
    }

    private FileVisitResult delete(Path path) throws IOException {
      count += Files.deleteIfExists(path) ? 1 : 0;
      return FileVisitResult.CONTINUE;
    }
  }
}
