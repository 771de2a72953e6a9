package dev.trivet.cli.admin;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.monitor.Event;
import dev.trivet.proto.monitor.GetEventsResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "events",
    description = "Show recent elections, lost members and alarms, oldest first.",
    footer = {
      "Nodes keep the last 200 events in memory. Their logs have all audit entries.",
      "Example: trivet cluster events --audit"
    })
final class ClusterEventsCommand extends ClientAction {

  @Option(
      names = "--audit",
      description = "Show administrative and destructive calls instead. Needs the root role.")
  private boolean isAudit;

  @Override
  protected void run() {
    TrivetClient client = client();
    List<Event> events =
        (isAudit ? client.cluster().auditEntries() : client.cluster().events())
            .getEventsList()
            .reversed();
    output.show(
        () -> GetEventsResponse.newBuilder().addAllEvents(events),
        () -> events.stream().map(Event::getText).toList(),
        () -> print(events));
  }

  private void print(List<Event> events) {
    Table table = new Table("TIME", "NODE", "EVENT");
    for (Event event : events) {
      table.row(Output.time(event.getTimeMillis()), event.getNode(), event.getText());
    }
    table.print(output);
  }
}
