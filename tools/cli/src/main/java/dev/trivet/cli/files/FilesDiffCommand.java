package dev.trivet.cli.files;

import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.FileAddress;
import dev.trivet.proto.cli.FileChange;
import java.io.IOException;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "diff",
    description = "List the files that differ between two volumes, snapshots or backups.",
    footer = {
      "Each is added, removed, changed, or has other attributes. -o value prints the paths.",
      "Example: trivet volume files diff data@yesterday:/www data"
    })
final class FilesDiffCommand extends ClientAction {
  @Mixin private final RepositoryOptions backups = new RepositoryOptions();

  @Parameters(
      index = "0",
      paramLabel = "OLD",
      description =
          "VOLUME[@SNAPSHOT][:PATH]. SNAPSHOT may be 'latest', a time, or with --repo a backup's ID.")
  private String older = "";

  @Parameters(
      index = "1",
      paramLabel = "NEW",
      description = "The same. Without a path, it has that of OLD.")
  private String newer = "";

  @Override
  protected void run() throws IOException {
    FileAddress first = FileAddress.parse(older);
    FileAddress given = FileAddress.parse(newer);
    FileAddress second =
        newer.strip().equals(given.volume())
            ? new FileAddress(given.volume(), first.path())
            : given;
    OpenVolumes.use(
        connection,
        backups,
        volumes -> {
          FoundFile before = volumes.find(first, /* wantsContent= */ false);
          FoundFile after = volumes.find(second, /* wantsContent= */ false);
          TreeDiff.run(
              before.file(),
              after.file(),
              (change, entry, isDirectory) -> {
                String path = FoundFile.pathOf(after.path(), entry);
                print(
                    change.name().toLowerCase(Locale.ROOT),
                    isDirectory && !path.endsWith("/") ? path + "/" : path);
              });
        });
  }

  private void print(String change, String path) {
    output.result(
        FileChange.newBuilder().setChange(change).setPath(FileNames.asText(path)),
        FileNames.printable(path),
        "%-10s  %s".formatted(change, FileNames.printable(path)));
  }
}
