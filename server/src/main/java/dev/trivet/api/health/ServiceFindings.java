package dev.trivet.api.health;

import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Finding.Kind;
import dev.trivet.proto.services.Cause;
import dev.trivet.proto.services.ServiceCheck;
import dev.trivet.proto.services.ServicesCheck;
import dev.trivet.proto.services.SwarmServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The verdict's findings about services that would not survive their server, or have lost it. */
final class ServiceFindings {
  /** Further services appear when these are cured. */
  private static final int MAX_FINDINGS = 5;

  /** Long enough for an alert with the default delay, even if the server returns at once. */
  private static final Duration EVICTION_SHOWN = Duration.ofMinutes(3);

  private ServiceFindings() {}

  static List<Finding> ofEvictions(ServicesCheck check, Viewer viewer, long nowMillis) {
    return check.getServersList().stream()
        .filter(server ->
            server.getIsEvicted()
                || Math.abs(nowMillis - server.getEvictedMillis()) < EVICTION_SHOWN.toMillis())
        .map(server -> eviction(server, viewer))
        .distinct()
        .limit(MAX_FINDINGS)
        .toList();
  }

  private static Finding eviction(SwarmServer server, Viewer viewer) {
    String name = server.getHostname().replaceAll("[^\\w.-]", "?");
    Finding finding =
        Findings.warning(
            Kind.SERVER_EVICTED,
            (viewer.isRoot() ? "Server " + name : "A server")
                + " stopped responding, and was evicted",
            server.getIsEvicted()
                ? "start it again or replace it; 'trivet swarm status' shows the services"
                : "it has returned; find out why its network or power failed");
    return viewer.isRoot() ? Findings.about("server " + name, finding) : finding;
  }

  static List<Finding> of(ServicesCheck check, Viewer viewer) {
    List<Finding> findings = new ArrayList<>();
    if (check.getAreManagersAlerting()) {
      Cause cause = check.getManagers();
      findings.add(
          Findings.warning(
              Kind.TOO_FEW_MANAGERS, Findings.capitalized(cause.getText()), cause.getNextStep()));
    }
    check.getServicesList().stream()
        .filter(ServiceCheck::getIsAlerting)
        .map(service -> viewer.isRoot() ? named(service) : unnamed())
        .distinct()
        .limit(MAX_FINDINGS)
        .forEach(findings::add);
    return findings;
  }

  static boolean isAboutServices(Finding finding) {
    return finding.getKind() == Kind.SERVICE_AT_RISK || finding.getKind() == Kind.TOO_FEW_MANAGERS;
  }

  private static Finding named(ServiceCheck service) {
    Cause first = service.getCauses(0);
    Finding finding =
        Findings.warning(
            Kind.SERVICE_AT_RISK,
            "Service " + service.getName() + " may not survive its server: " + first.getText(),
            first.getNextStep());
    return Findings.about("service " + service.getName(), finding);
  }

  private static Finding unnamed() {
    return Findings.warning(
        Kind.SERVICE_AT_RISK,
        "A service may not survive its server",
        "run 'trivet swarm status' as root to see which one, and why");
  }
}
