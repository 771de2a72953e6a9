package dev.trivet.cli.admin;

import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.erasure.ErasureGrpc;
import dev.trivet.proto.erasure.ErasureRecord;
import dev.trivet.proto.erasure.ErasureStatus;
import dev.trivet.proto.erasure.ErasureStatus.Phase;
import dev.trivet.proto.erasure.GetErasureRequest;
import dev.trivet.proto.erasure.StartErasureRequest;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "erase-deleted",
    description = "Remove deleted blobs and files from all disks now.",
    footer = {
      "Without this command, that takes up to seven days. It copies the live data that shares an",
      "file with deleted data, and waits until every member has removed the old files. The work",
      "goes on if it is interrupted. Exits with 7 if deleted data remains.",
      "Example: trivet cluster erase-deleted"
    })
final class ClusterEraseCommand extends ClientAction {
  private static final Duration CALL_LIMIT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofSeconds(1);

  @Option(
      names = "--overwritten",
      description =
          "Also erase what was overwritten in files above 1 MiB. This can copy whole databases.")
  private boolean withOverwritten;

  @Override
  protected void run() throws InterruptedException {
    ErasureStatus status = erase(client());
    ErasureRecord erasure = status.getLast();
    output.result(
        status,
        Long.toString(erasure.getRewrittenExtents()),
        "rewrote " + erasure.getRewrittenExtents() + " extents");
    if (erasure.getSkippedExtents() > 0) {
      throw new CommandFailure(
          ErrorCode.CHECK_FAILED.exception(
              erasure.getSkippedExtents()
                  + " extents still hold deleted data: they cannot be read, or are being restored"),
          "delete or replace what 'trivet scrub start --wait' lists as lost, and try again");
    }
    if (status.getPhase() == Phase.WAITING_FOR_SPACE) {
      throw new CommandFailure(
          ErrorCode.CHECK_FAILED.exception(
              "the old extents are gone, but a member has no room to rewrite its store, which may"
                  + " still have deleted small blobs and files"),
          "free space on the member whose duty 'purge' fails in 'trivet cluster status'");
    }
    if (status.getPhase() != Phase.FINISHED) {
      throw new CommandFailure(
          ErrorCode.CHECK_FAILED.exception(
              "a member does not respond, and still has the deleted data"),
          "it removes the data when it returns; see 'trivet cluster status'");
    }
  }

  private ErasureStatus erase(TrivetClient client) throws InterruptedException {
    var _ = client.cluster().requireSupported();
    StartErasureRequest start =
        StartErasureRequest.newBuilder().setWithOverwritten(withOverwritten).build();
    ErasureStatus status = BackupCalls.retrying(() -> stub(client).startErasure(start));
    Phase shown = Phase.PHASE_UNSPECIFIED;
    while (true) {
      String activity = activity(status.getPhase());
      if (activity == null) {
        return status;
      }
      if (status.getPhase() != shown) {
        output.hint(activity);
        shown = status.getPhase();
      }
      Thread.sleep(POLL);
      status =
          BackupCalls.retrying(
              () -> stub(client).getErasure(GetErasureRequest.getDefaultInstance()));
    }
  }

  /** Null if there is nothing to wait for. */
  private static @Nullable String activity(Phase phase) {
    return switch (phase) {
      case REWRITING -> "copying the live data";
      case UNLINKING -> "waiting for the members to remove the old extents";
      case WAITING_FOR_BACKUP -> "waiting for a running backup";
      case PURGING -> "waiting for the members to rewrite their stores and shorten their logs";
      case FINISHED,
          WAITING_FOR_MEMBER,
          WAITING_FOR_SPACE,
          NEVER_STARTED,
          PHASE_UNSPECIFIED,
          UNRECOGNIZED ->
          null;
    };
  }

  private static ErasureGrpc.ErasureBlockingStub stub(TrivetClient client) {
    return ErasureGrpc.newBlockingStub(client.channel()).withDeadlineAfter(CALL_LIMIT);
  }
}
