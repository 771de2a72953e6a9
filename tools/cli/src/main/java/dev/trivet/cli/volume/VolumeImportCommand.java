package dev.trivet.cli.volume;

import dev.trivet.archive.VolumeArchives;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.ExcludeOption;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import dev.trivet.tree.CopyListener;
import dev.trivet.tree.TreeEntry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "import",
    description =
        "Fill a new or empty volume from a tar archive, plain or compressed with gzip, zstd, xz or bzip2.",
    footer = {
      "A new volume gets its name when it is complete. Run the command again after an interruption.",
      "-o value prints the number of entries.",
      "Example: trivet volume import data data.tar"
    })
final class VolumeImportCommand extends ClientAction {

  @Parameters(index = "0", paramLabel = "VOLUME", description = "The volume to fill.")
  private String volume = "";

  @Parameters(index = "1", paramLabel = "FILE", description = "The archive; - is standard input.")
  private String file = "";

  @Option(
      names = "--strip-components",
      paramLabel = "N",
      description = "Remove the first N names from each path, as tar does. A leading './' is one.")
  private int strippedComponents;

  @Option(
      names = "--owner",
      paramLabel = "USER",
      description =
          "Afterwards give the volume to this user, such as the volume driver's. Needs the root role.")
  private String owner = "";

  @Mixin private final ExcludeOption excludes = new ExcludeOption();

  private long failures;

  @Override
  protected void run() throws IOException {
    if (!file.equals("-") && Files.isDirectory(Path.of(file))) {
      throw new CommandFailure(
          ErrorCode.LOCAL_IO.exception(file + " is a directory, not an archive"),
          "import its files with 'tar -C DIRECTORY -c . | trivet volume import VOLUME -'");
    }
    try (InputStream in = file.equals("-") ? System.in : Files.newInputStream(Path.of(file));
        TrivetClient client = connection.connect()) {
      // Checked first, because an import can take hours.
      if (!owner.isEmpty() && !client.access().users().contains(owner)) {
        throw ErrorCode.USER_NOT_FOUND.exception("--owner names the unknown user '" + owner + "'");
      }
      var options = new VolumeArchives.Import(strippedComponents, excludes.ofTreePaths(), owner);
      var totals = VolumeArchives.read(client, volume, in, options, new Notes());
      if (failures > 0) {
        throw new CommandFailure(
            ErrorCode.CHECK_FAILED.exception(
                "the volume differs from the archive in what is listed; all else is imported"),
            "correct that in the volume");
      }
      VolumeExportCommand.print("imported", totals, output);
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.VOLUME_EXISTS
          ? new CommandFailure(e, "choose another name, or remove the volume first")
          : e;
    } catch (IOException e) {
      throw FileErrors.naming(file.equals("-") ? "standard input" : file, e);
    }
  }

  private final class Notes implements CopyListener {
    @Override
    public void failed(String path, String reason) {
      failures++;
      output.hint("failed " + TreeEntry.printed(path) + ": " + reason);
    }

    @Override
    public void warn(String warning, String path) {
      output.hint("warning: " + warning);
    }
  }
}
