package dev.trivet.cli.files;

import com.google.common.base.CharMatcher;
import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.FileAddress;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.cli.DirectoryUsage;
import dev.trivet.proto.files.Attributes;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeWalk;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.NavigableSet;
import java.util.TreeSet;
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
final class FilesDuCommand extends ClientAction {
  private static final int MAX_LIMIT = 100_000;

  @Mixin private final RepositoryOptions backups = new RepositoryOptions();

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
  protected void run() throws IOException {
    if (limit < 1 || limit > MAX_LIMIT) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--limit is 1 to " + MAX_LIMIT + ", got " + limit);
    }
    FileAddress address = FileAddress.parse(argument);
    OpenVolumes.use(
        connection, backups, volumes -> sum(volumes.find(address, /* wantsContent= */ false)));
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
  }

  private void sum(FoundFile start) throws IOException {
    if (!start.isDirectory()) {
      throw ErrorCode.NOT_A_DIRECTORY.exception(start.realPath() + " is not a directory");
    }
    // The directories that lead to the present file, the innermost first.
    Deque<DirectoryUsage.Builder> open = new ArrayDeque<>();
    try (TreeWalk walk = new TreeWalk(start.file())) {
      for (TreeEntry entry = walk.next(); entry != null; entry = walk.next()) {
        leaveUntil(open, CharMatcher.is('/').countIn(entry.path()));
        if (entry.isDirectory()) {
          String path = FileNames.asText(FoundFile.pathOf(start.realPath(), entry.path()));
          open.push(DirectoryUsage.newBuilder().setPath(path).setSizeBytes(0).setFileCount(0));
        } else {
          Attributes file = entry.attributes();
          add(open.getFirst(), file.getStoredBytes() / Math.max(1, file.getLinks()), 1);
        }
      }
    }
    leaveUntil(open, 0);
  }

  private void leaveUntil(Deque<DirectoryUsage.Builder> open, int depth) {
    while (open.size() > depth) {
      DirectoryUsage finished = open.pop().build();
      if (!open.isEmpty()) {
        add(open.getFirst(), finished.getSizeBytes(), finished.getFileCount());
      }
      largest.add(finished);
      if (largest.size() > limit) {
        largest.removeLast();
      }
    }
  }

  private static void add(DirectoryUsage.Builder sum, long bytes, long files) {
    sum.setSizeBytes(sum.getSizeBytes() + bytes).setFileCount(sum.getFileCount() + files);
  }
}
