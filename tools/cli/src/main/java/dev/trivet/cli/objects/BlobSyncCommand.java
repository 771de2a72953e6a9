package dev.trivet.cli.objects;

import dev.trivet.cli.options.ClientCall;
import dev.trivet.cli.options.ExcludeOption;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "sync",
    description = "Copy new and changed files from a directory to a key prefix, or back.",
    footer = {
      "Exactly one of SRC and DST is written trivet:BUCKET[/PREFIX]; the other is a directory.",
      "Files are compared by content. A link or special file cannot be uploaded, and fails the",
      "command after the rest is copied. No key is written outside the directory.",
      "Example: trivet blob sync --delete ./site trivet:www/site"
    })
final class BlobSyncCommand extends ClientCall {
  @Mixin private final PartSizeOption partSize = new PartSizeOption();

  @Parameters(paramLabel = "SRC", index = "0", description = "The source.")
  private String source = "";

  @Parameters(paramLabel = "DST", index = "1", description = "The destination.")
  private String destination = "";

  @Option(
      names = "--delete",
      description = "Delete from DST what SRC does not have, unless it is excluded.")
  private boolean deletes;

  @Option(names = "--dry-run", description = "Print what would be done, and change nothing.")
  private boolean isDryRun;

  @Option(names = "--create-bucket", description = "Create the bucket if it does not exist.")
  private boolean createsBucket;

  @Mixin private final ExcludeOption excludes = new ExcludeOption();

  @Override
  public Integer call() throws IOException {
    TreeTransfer.Options options =
        new TreeTransfer.Options(
            true,
            deletes,
            isDryRun,
            createsBucket,
            /* contentType= */ "",
            partSize.bytes(output),
            excludes.ofRelativePaths());
    return TreeTransfer.run(client().blobs(), output, options, source, destination);
  }
}
