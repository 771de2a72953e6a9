package dev.trivet.cli.admin;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.api.MembersResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "cluster",
    description = "Inspect the cluster and change its members.",
    subcommands = {
      ClusterStatusCommand.class,
      ClusterEventsCommand.class,
      ClusterAddCommand.class,
      ClusterDrainCommand.class,
      ClusterSetCommand.class,
      ClusterEraseCommand.class,
      ClusterFinalizeCommand.class
    })
public final class ClusterCommand {
  private static final String NAME = "NAME";

  @Command(
      name = "members",
      description = "List the members.",
      footer = "Example: trivet cluster members -o value")
  void members(@Mixin Connection connection, @Mixin Output output) {
    print(
        MembersResponse.newBuilder()
            .addAllMembers(connection.client().cluster().status().getMembersList())
            .build(),
        output);
  }

  @Command(
      name = "promote",
      description = "Promote a learner that has caught up to voter.",
      footer = "Example: trivet cluster promote n4")
  void promote(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = NAME, description = "The learner.") String name,
      @Option(names = "--force", description = "Promote it even if it is missing extents.")
          boolean force) {
    print(connection.client().cluster().promote(name, force), output);
  }

  @Command(
      name = "remove",
      description = "Remove a member. It can only rejoin as a new member.",
      footer = {
        "If the data is spread over the members, run 'trivet cluster drain NAME' first.",
        "Example: trivet cluster remove n2"
      })
  void remove(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = NAME, description = "The member.") String name,
      @Option(
              names = "--force",
              description = "Remove it even if extents lose copies, and print what is lost.")
          boolean force) {
    print(connection.client().cluster().remove(name, force), output);
  }

  @Command(
      name = "zone",
      description = "Set a member's zone label. Copies and voters are kept in different zones.",
      footer = "Example: trivet cluster zone n1 rack-a")
  void zone(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = NAME, description = "The member.") String name,
      @Parameters(paramLabel = "ZONE", description = "The label; '' removes it.") String zone) {
    print(connection.client().cluster().setZone(name, zone.strip()), output);
  }

  @Command(
      name = "transfer-leader",
      description = "Transfer leadership to another voter.",
      footer = "Example: trivet cluster transfer-leader n3")
  void transferLeader(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = NAME, description = "The new leader.") String name) {
    print(connection.client().cluster().transferLeader(name), output);
  }

  static void printWarnings(MembersResponse members, Output output) {
    members.getWarningsList().forEach(warning -> output.hint("warning: " + warning));
  }

  static void print(MembersResponse members, Output output) {
    printWarnings(members, output);
    output.show(
        () -> members,
        () -> members.getMembersList().stream().map(MemberStatus::getName).toList(),
        () -> ClusterStatusCommand.printMembers(members.getMembersList(), output));
  }
}
