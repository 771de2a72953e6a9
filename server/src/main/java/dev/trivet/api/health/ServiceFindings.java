package dev.trivet.api.health;

import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Finding.Kind;
import dev.trivet.proto.internal.services.Cause;
import dev.trivet.proto.internal.services.ServiceCheck;
import dev.trivet.proto.internal.services.ServicesCheck;
import java.util.ArrayList;
import java.util.List;

/** The verdict's findings about services that would not survive their server. */
final class ServiceFindings {
  /** Further services appear when these are cured. */
  private static final int MAX_FINDINGS = 5;

  private ServiceFindings() {}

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
