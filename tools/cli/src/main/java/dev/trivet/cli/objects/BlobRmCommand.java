package dev.trivet.cli.objects;

import dev.trivet.cli.options.ClientCall;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.Conditions;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.DeletedObject;
import dev.trivet.proto.blobs.Deletion;
import dev.trivet.proto.cli.TransferSummary;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "rm",
    description = "Delete a blob, or all blobs under a prefix.",
    footer = {
      "With -r, photos/2026 means the keys that start with '2026/', and photos the entire bucket.",
      "Example: trivet blob rm photos/2026/photo.jpg"
    })
final class BlobRmCommand extends ClientCall {

  @Parameters(paramLabel = "BUCKET/KEY", description = "The blob, or with -r the prefix.")
  private String place = "";

  @Option(
      names = "--version-id",
      paramLabel = "ID",
      description = "Destroy this version or delete marker.")
  private String versionId = "";

  @Option(
      names = {"-r", "--recursive"},
      description = "Delete every blob under the prefix.")
  private boolean isRecursive;

  @Option(names = "--versions", description = "With -r: destroy all versions and delete markers.")
  private boolean withVersions;

  @Option(
      names = "--uploads",
      description = "With -r: abort unfinished uploads instead, and keep the blobs.")
  private boolean onlyUploads;

  @Option(
      names = "--dry-run",
      description = "With -r: print what would be deleted, and change nothing.")
  private boolean isDryRun;

  @Override
  public Integer call() {
    if (isRecursive) {
      return removePrefix(BlobAddress.parse(place).asDirectory());
    }
    if (withVersions || onlyUploads || isDryRun) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--versions, --uploads and --dry-run need -r");
    }
    BlobAddress blob = BlobAddress.parseWithKey(place);
    TrivetClient client = client();
    if (versionId.isEmpty()) {
      client.blobs().delete(blob.bucket(), blob.key());
    } else {
      removeVersion(client, blob, versionId);
    }
    output.done("deleted " + (versionId.isEmpty() ? "" : "version " + versionId + " of ") + blob);
    return 0;
  }

  private static void removeVersion(TrivetClient client, BlobAddress blob, String versionId) {
    // With a condition, a version that does not exist is an error.
    Deletion.Builder deletion =
        Deletion.newBuilder()
            .setKey(blob.key())
            .setVersionId(versionId)
            .setConditions(Conditions.newBuilder().addIfMatch("*"));
    DeleteObjects request =
        DeleteObjects.newBuilder().setBucket(blob.bucket()).addObjects(deletion).build();
    DeletedObject result = client.blobs().deleteAll(request).getFirst();
    if (!result.getErrorCode().isEmpty()) {
      throw ErrorCode.valueOf(result.getErrorCode()).exception(result.getErrorMessage());
    }
  }

  private int removePrefix(BlobAddress prefix) {
    if (!versionId.isEmpty() || (withVersions && onlyUploads)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "-r takes either --versions or --uploads, and no --version-id");
    }
    PrefixRemoval removal = new PrefixRemoval(client().blobs(), output, prefix, isDryRun);
    if (onlyUploads) {
      removal.abortUploads();
    } else if (withVersions) {
      removal.destroyVersions();
    } else {
      removal.deleteCurrent();
    }
    TransferSummary done = removal.summary();
    if (done.getDeleted() + done.getFailed() == 0 && !prefix.key().isEmpty() && !onlyUploads) {
      throw ErrorCode.OBJECT_NOT_FOUND.exception("no blobs under " + prefix);
    }
    output.show(
        () -> done,
        List::of,
        () ->
            output.line(
                "%s%d deleted, %d failed"
                    .formatted(isDryRun ? "dry run: " : "", done.getDeleted(), done.getFailed())));
    return done.getFailed() == 0 ? 0 : 1;
  }
}
