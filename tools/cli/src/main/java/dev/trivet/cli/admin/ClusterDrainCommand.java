package dev.trivet.cli.admin;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.client.Cluster;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.MembersResponse;
import dev.trivet.proto.layout.MemberShare;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "drain",
    description = "Move a member's data and vote to the others, so that it can be removed.",
    footer = {
      "It is rejected if the others cannot hold the data. The member serves until",
      "'trivet cluster remove NAME'. 'trivet cluster add --storage NAME' cancels the drain.",
      "Example: trivet cluster drain n4 --wait"
    })
final class ClusterDrainCommand extends ClientAction {

  @Parameters(paramLabel = "NAME", description = "The member.")
  private String name = "";

  @Option(names = "--wait", description = "Wait until it is drained.")
  private boolean waits;

  private boolean wasDraining;

  @Override
  protected void run() throws InterruptedException {
    Cluster cluster = client().cluster();
    MembersResponse members =
        LayoutCalls.retry(LayoutCalls.OUTAGE_LIMIT, output, () -> cluster.drain(name));
    String next = "run 'trivet cluster remove " + name + "'";
    if (waits) {
      LayoutCalls.await(cluster, name, output, (_, share) -> isDrained(share));
      members =
          members.toBuilder()
              .clearMembers()
              .addAllMembers(cluster.status().getMembersList())
              .build();
      output.hint(name + " is drained; " + next);
    } else {
      output.hint("when 'trivet cluster status' shows " + name + " as drained, " + next);
    }
    ClusterCommand.print(members, output);
  }

  private boolean isDrained(MemberShare share) {
    if (wasDraining && !share.getMember().getIsDraining()) {
      throw ErrorCode.CHECK_FAILED.exception("the drain of " + name + " was cancelled");
    }
    wasDraining = share.getMember().getIsDraining();
    return share.getIsDrained();
  }
}
