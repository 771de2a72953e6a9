package dev.trivet.cli.swarm;

import dev.trivet.cli.output.Table;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.commands.StatusReport;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.proto.services.ServicesCheck;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
    name = "status",
    description =
        "Print the state of the deployment, and whether each service survives its server.",
    footer = {
      "",
      "Exits with 7 if there is a problem. -o value prints healthy or unhealthy.",
      "Example: trivet swarm status"
    })
final class SwarmStatusCommand extends SessionCommand {
  @Override
  public Integer call() {
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      ServicesCheck.Builder found = ServicesCheck.newBuilder();
      StatusReport report = StatusReport.collect(session, found::mergeFrom);
      ServicesCheck services = found.build();
      boolean isHealthy = report.problems().isEmpty();
      show(
          json(report)
              .put("services", ServicesOutput.json(services))
              .put("evictions", ServicesOutput.evictions(services)),
          List.of(isHealthy ? "healthy" : "unhealthy"),
          () -> {
            print(report);
            ServicesOutput.print(services, output);
          });
      if (!isHealthy) {
        throw ErrorCode.CHECK_FAILED.exception(String.join(". ", report.problems()));
      }
      return 0;
    }
  }

  private void print(StatusReport report) {
    Table nodes =
        new Table("NODE", "SERVER", "ADDRESS", "STATE", "TASK", "IMAGE", "DATA", "ENCRYPTED");
    report
        .nodes()
        .forEach(node ->
            nodes.row(
                node.name(),
                node.server(),
                node.address(),
                node.state(),
                node.task(),
                node.image(),
                node.data(),
                node.encrypted()));
    nodes.print(output);
    output.line("");
    Table drivers = new Table("SERVER", "VOLUME DRIVER");
    report.drivers().forEach((server, state) -> drivers.row(server, state));
    drivers.print(output);
    output.line("");
    Table firewalls = new Table("SERVER", "FIREWALL");
    report.firewalls().forEach((server, state) -> firewalls.row(server, state));
    firewalls.print(output);
    output.line("");
    output.line(
        report.certificateExpiry() == null
            ? "TLS is off"
            : "the certificate is valid until " + report.certificateExpiry());
    if (!report.caFingerprint().isEmpty()) {
      output.line("the CA's fingerprint is " + report.caFingerprint());
    }
    if (report.nodes().stream().anyMatch(node -> !node.state().equals("unknown"))) {
      output.line(
          "authentication is %s, and the feature level is %d"
              .formatted(report.hasAuthentication() ? "on" : "off", report.featureLevel()));
    }
  }

  private static Json json(StatusReport report) {
    Json json =
        Json.object()
            .put("nodes", report.nodes().stream().map(SwarmStatusCommand::json).toList())
            .put("drivers", report.drivers())
            .put("firewalls", report.firewalls())
            .put("feature_level", report.featureLevel())
            .put("authentication", report.hasAuthentication())
            .put("ca_fingerprint", report.caFingerprint())
            .put("problems", report.problems());
    return report.certificateExpiry() == null
        ? json
        : json.put("certificate_expiry", report.certificateExpiry());
  }

  private static Json json(StatusReport.Node node) {
    return Json.object()
        .put("name", node.name())
        .put("server", node.server())
        .put("address", node.address())
        .put("state", node.state())
        .put("task", node.task())
        .put("image", node.image())
        .put("data", node.data())
        .put("encrypted", node.encrypted());
  }
}
