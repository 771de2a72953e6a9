package dev.trivet.cli.volume;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.volumes.VolumeSnapshot;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "rollback",
    description =
        "Return a volume to one of its snapshots. All snapshots stay, and a new one keeps the state"
            + " that is replaced.",
    footer = "Example: trivet volume rollback db@before-upgrade")
final class VolumeRollbackCommand extends ClientAction {

  @Parameters(
      paramLabel = "VOLUME@NAME",
      hideParamSyntax = true,
      arity = "1..2",
      description = "The snapshot. Its volume must not be mounted.")
  private List<String> arguments = List.of();

  @Option(names = "--discard", description = "Take no snapshot of the state that is replaced.")
  private boolean discard;

  @Override
  protected void run() {
    SnapshotArgument target =
        SnapshotArgument.parse(
            List.of(
                SnapshotArgument.resolve(
                    SnapshotArgument.parse(arguments).fullName(), client(), output)));
    String volume = target.volume();
    try {
      TrivetClient client = client();
      List<VolumeSnapshot> replaced =
          client.volumes().snapshots().rollback(volume, target.name(), discard).stream().toList();
      VolumeSnapshotCommand.show(
          replaced,
          output,
          () -> {
            output.line("rolled volume " + volume + " back to " + target.name());
            for (VolumeSnapshot each : replaced) {
              output.line("the replaced state is in " + VolumeSnapshotCommand.fullName(each));
            }
          });
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.VOLUME_IN_USE
          ? new CommandFailure(
              e,
              String.valueOf(e.getMessage()).contains("being rolled back")
                  ? "wait until that rollback has ended"
                  : "stop what uses it and unmount it; 'trivet volume inspect "
                      + volume
                      + "' shows where")
          : e;
    }
  }
}
