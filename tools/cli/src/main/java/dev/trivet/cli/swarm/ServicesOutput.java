package dev.trivet.cli.swarm;

import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.common.DriverRole;
import dev.trivet.docker.http.Json;
import dev.trivet.proto.services.Cause;
import dev.trivet.proto.services.ServiceCheck;
import dev.trivet.proto.services.ServicesCheck;
import dev.trivet.proto.services.Spares;
import dev.trivet.proto.services.SwarmServer;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/** Prints the part of {@code trivet swarm status} that says which services survive their server. */
final class ServicesOutput {
  private ServicesOutput() {}

  static void print(ServicesCheck check, Output output) {
    for (SwarmServer server : evicted(check)) {
      output.line(
          "%s was lost at %s, and was evicted%s"
              .formatted(
                  server.getHostname(),
                  Instant.ofEpochMilli(server.getEvictedMillis()),
                  server.getIsEvicted() ? "; it is paused until it returns" : ""));
    }
    if (check.getServicesCount() == 0) {
      return;
    }
    output.line("");
    Table table = new Table("SERVICE", "SURVIVES ITS SERVER");
    check.getServicesList().forEach(service -> table.row(service.getName(), response(service)));
    table.print(output);
    if (check.getServicesList().stream()
        .anyMatch(
            service -> service.getCausesCount() > 0 || service.hasSpares() || isSlower(service))) {
      output.line("");
    }
    check.getServicesList().stream()
        .filter(ServiceCheck::hasSpares)
        .forEach(service -> output.line(service.getName() + ": " + describe(service.getSpares())));
    for (ServiceCheck service : check.getServicesList()) {
      List<Cause> own =
          service.getCausesList().stream()
              .filter(cause -> cause.getKind() != Cause.Kind.FEW_MANAGERS)
              .toList();
      own.forEach(cause -> print(service.getName(), cause, output));
      if (own.isEmpty() && isSlower(service)) {
        output.line(
            service.getName()
                + ": a failover waits for swarm, because "
                + service.getSlowerBecause());
      }
    }
    if (check.hasManagers()) {
      print("all services", check.getManagers(), output);
    }
    if (check.getUnreportedServersCount() > 0) {
      output.line(
          "no complete report from %s: agents report within a minute, once the upgrade is finalized and the driver's user has the role %s"
              .formatted(String.join(", ", check.getUnreportedServersList()), DriverRole.NAME));
    }
    if (check.getOmittedServices() > 0) {
      output.line(check.getOmittedServices() + " more services are too many to check");
    }
  }

  private static boolean isSlower(ServiceCheck service) {
    return !service.getSlowerBecause().isEmpty()
        && service.getState() != ServiceCheck.State.MARKED_LOCAL;
  }

  private static List<SwarmServer> evicted(ServicesCheck check) {
    return check.getServersList().stream()
        .filter(server -> server.getEvictedMillis() != 0)
        .toList();
  }

  static List<Json> evictions(ServicesCheck check) {
    return evicted(check).stream()
        .map(server ->
            Json.object()
                .put("server", server.getHostname())
                .put("time", Instant.ofEpochMilli(server.getEvictedMillis()))
                .put("paused", server.getIsEvicted()))
        .toList();
  }

  private static String describe(Spares spares) {
    return (spares.getHolder().isEmpty()
            ? "no server has its volumes"
            : "runs on " + spares.getHolder())
        + (spares.getReadyCount() == 0
            ? "; no spare is ready"
            : "; spares are ready on " + String.join(", ", spares.getReadyList()));
  }

  private static void print(String subject, Cause cause, Output output) {
    output.line(subject + ": " + cause.getText());
    output.line("  next: " + cause.getNextStep());
  }

  private static String response(ServiceCheck service) {
    return switch (service.getState()) {
      case SURVIVES -> "yes";
      case AT_RISK -> "NO";
      case MARKED_LOCAL -> "marked as local";
      case GLOBAL -> "global";
      case STOPPED -> "stopped";
      case UNCHECKED, STATE_UNSPECIFIED, UNRECOGNIZED -> "unknown";
    };
  }

  static List<Json> json(ServicesCheck check) {
    return check.getServicesList().stream()
        .map(service ->
            Json.object()
                .put("name", service.getName())
                .put("state", lowerCase(service.getState()))
                .put("alerts", service.getIsAlerting())
                .put("slower_because", service.getSlowerBecause())
                .put("volumes", service.getVolumesList())
                .put("holder", service.getSpares().getHolder())
                .put("spares", service.getSpares().getReadyList())
                .put(
                    "causes",
                    service.getCausesList().stream().map(each -> json(each, check)).toList()))
        .toList();
  }

  private static Json json(Cause cause, ServicesCheck check) {
    Cause full = cause.getKind() == Cause.Kind.FEW_MANAGERS ? check.getManagers() : cause;
    return Json.object()
        .put("kind", lowerCase(full.getKind()))
        .put("text", full.getText())
        .put("next_step", full.getNextStep());
  }

  private static String lowerCase(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
