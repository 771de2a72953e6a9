package dev.trivet.swarm.internal.drill;

import dev.trivet.swarm.docker.internal.api.Service;
import dev.trivet.swarm.docker.internal.api.SwarmNode;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Evaluates placement constraints, which swarm would do only after it has stopped the service. */
final class Constraints {
  private static final Pattern CONSTRAINT = Pattern.compile("\\s*(\\S+?)\\s*(==|!=)\\s*(.*?)\\s*");

  private Constraints() {}

  /** A constraint that keeps the service from this server. */
  static Optional<String> against(Service service, SwarmNode server) {
    return service.spec().task().constraints().stream()
        .filter(constraint -> !holds(constraint, server))
        .findFirst();
  }

  private static boolean holds(String constraint, SwarmNode server) {
    Matcher parts = CONSTRAINT.matcher(constraint);
    return parts.matches()
        && valueOf(parts.group(1), server).equalsIgnoreCase(parts.group(3))
            == parts.group(2).equals("==");
  }

  private static String valueOf(String key, SwarmNode server) {

    String lower = key.toLowerCase(Locale.ROOT);
    if (lower.startsWith("node.labels.")) {
      return server.label(key.substring("node.labels.".length()));
    }
    if (lower.startsWith("engine.labels.")) {
      return server.engineLabels().getOrDefault(key.substring("engine.labels.".length()), "");
    }
    return switch (lower) {
      case "node.id" -> server.id();
      case "node.hostname" -> server.hostname();
      case "node.ip" -> server.address();
      case "node.role" -> server.role();
      case "node.platform.os" -> server.platform().system();
      case "node.platform.arch" -> server.platform().architecture();
      default -> "";
    };
  }
}
