package dev.trivet.cli.files;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.errors.ErrorCode;
import dev.trivet.nio.internal.VolumeAttributes;
import dev.trivet.proto.cli.DirectoryUsage;
import dev.trivet.proto.files.Attributes;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "du",
    description = "Find the largest directories, at any depth. The volume may be mounted.",
    footer = {
      "A directory counts all files below it, without their holes. -o value prints the total bytes.",
      "Example: trivet volume files du data:/var"
    })
final class FilesDuCommand implements Callable<Integer> {
  private static final int MAX_LIMIT = 100_000;

  @Mixin private final Connection connection = new Connection();
  @Mixin private final Output output = new Output();

  @Parameters(paramLabel = "VOLUME[@SNAPSHOT][:PATH]", description = "The directory.")
  private String argument = "";

  @Option(
      names = "--limit",
      paramLabel = "COUNT",
      defaultValue = "20",
      description = "How many directories to show (default: ${DEFAULT-VALUE}).")
  private int limit;

  /** A directory comes before those below it, so the first is the one that was named. */
  private final NavigableSet<DirectoryUsage> largest =
      new TreeSet<>(
          Comparator.comparingLong(DirectoryUsage::getSizeBytes)
              .reversed()
              .thenComparing(DirectoryUsage::getPath));

  @Override
  public Integer call() throws IOException {
    if (limit < 1 || limit > MAX_LIMIT) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--limit is 1 to " + MAX_LIMIT + ", got " + limit);
    }
    FileAddress address = FileAddress.parse(argument);
    OpenVolumes.use(
        connection,
        volumes -> {
          Path start = volumes.forReading(address).toRealPath();
          if (!Files.isDirectory(start)) {
            throw ErrorCode.NOT_A_DIRECTORY.exception(start + " is not a directory");
          }
          Files.walkFileTree(start, new Sums());
        });
    if (output.isJson()) {
      largest.forEach(output::message);
    } else if (output.isValue()) {
      output.line(Long.toString(largest.first().getSizeBytes()));
    } else {
      Table table = new Table("SIZE", "FILES", "DIRECTORY");
      for (DirectoryUsage each : largest) {
        table.row(
            ByteSize.format(each.getSizeBytes()),
            each.getFileCount(),
            FileNames.printable(each.getPath()));
      }
      table.print(output);
    }
    return 0;
  }

  private final class Sums extends SimpleFileVisitor<Path> {
    /** The directories that lead to the present file, the innermost first. */
    private final Deque<DirectoryUsage.Builder> open = new ArrayDeque<>();

    @Override
    public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
      open.push(DirectoryUsage.newBuilder().setPath(FileNames.asText(directory.toString())));
      add(0, 0);
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
      Attributes stored = ((VolumeAttributes) attributes).stored();
      add(stored.getStoredBytes() / Math.max(1, stored.getLinks()), 1);
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException error)
        throws IOException {
      if (error != null) {
        throw error;
      }
      DirectoryUsage finished = open.pop().build();
      if (!open.isEmpty()) {
        add(finished.getSizeBytes(), finished.getFileCount());
      }
      largest.add(finished);
      if (largest.size() > limit) {
        largest.removeLast();
      }
      return FileVisitResult.CONTINUE;
    }

    private void add(long bytes, long files) {
      DirectoryUsage.Builder sum = open.getFirst();
      sum.setSizeBytes(sum.getSizeBytes() + bytes).setFileCount(sum.getFileCount() + files);
    }
  }
}
