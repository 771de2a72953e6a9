package dev.trivet.cli.volume;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.CloseJournalResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "close-journal",
    description =
        "Unblock a volume whose journal cannot be replayed completely. Needs the root role.",
    footer = "Example: trivet volume close-journal db --accept-loss")
final class VolumeCloseJournalCommand extends ClientAction {

  @Parameters(paramLabel = "NAME", description = "The volume.")
  private String name = "";

  @Option(
      names = "--accept-loss",
      description =
          "Keep what the running nodes have, and give up any later fsyncs. Without this option,"
              + " nothing is changed.")
  private boolean acceptLoss;

  @Override
  protected void run() {
    try {
      CloseJournalResponse response = client().cluster().closeJournal(name, acceptLoss);
      output.show(
          () -> response,
          () -> response.getClosed() ? List.of(name) : List.of(),
          () ->
              output.line(
                  response.getClosed()
                      ? "closed the journal of volume " + name + "; its last fsyncs may be lost"
                      : "volume " + name + " has no blocked journal; nothing was changed"));
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.PRECONDITION_FAILED
          ? new CommandFailure(
              e,
              "start every node that still has its data, and raise the volume's quota if it is full;"
                  + " if the journal stays blocked, add"
                  + " --accept-loss to keep what the running nodes have")
          : e;
    }
  }
}
