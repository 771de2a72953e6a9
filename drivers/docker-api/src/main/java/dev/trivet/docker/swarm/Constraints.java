package dev.trivet.docker.swarm;

import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.TaskSpec;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates placement constraints as swarm does. Only the name of a label is case-sensitive, and a
 * constraint with an unknown key or a malformed address excludes every server.
 *
 * <p>Source: NodeMatches in manager/constraint/constraint.go of SwarmKit.
 */
public final class Constraints {
  private static final Pattern FORM = Pattern.compile("\\s*(.*?)\\s*(==|!=)\\s*(.*?)\\s*");
  private static final String NODE_LABEL = "node.labels.";
  private static final String ENGINE_LABEL = "engine.labels.";

  private Constraints() {}

  /** The first constraint that keeps the task from the server. */
  public static Optional<String> against(TaskSpec task, SwarmNode server) {
    return task.constraints().stream().filter(each -> !holds(each, server)).findFirst();
  }

  private static boolean holds(String constraint, SwarmNode server) {
    Matcher parts = FORM.matcher(constraint);
    if (!parts.matches()) {
      return false;
    }
    boolean mustMatch = parts.group(2).equals("==");
    if (parts.group(1).equalsIgnoreCase("node.ip")) {
      try {
        return Subnets.overlap(parts.group(3), server.statusAddress()) == mustMatch;
      } catch (IllegalArgumentException _) {
        return false;
      }
    }
    String value = valueOf(parts.group(1), server);
    return value != null && value.equalsIgnoreCase(parts.group(3)) == mustMatch;
  }

  private static @Nullable String valueOf(String key, SwarmNode server) {
    String lower = key.toLowerCase(Locale.ROOT);
    if (lower.startsWith(NODE_LABEL)) {
      return server.label(key.substring(NODE_LABEL.length()));
    }
    if (lower.startsWith(ENGINE_LABEL)) {
      return server.engineLabels().getOrDefault(key.substring(ENGINE_LABEL.length()), "");
    }
    return switch (lower) {
      case "node.id" -> server.id();
      case "node.hostname" -> server.hostname();
      case "node.role" -> server.role();
      case "node.platform.os" -> server.platform().system();
      case "node.platform.arch" -> server.platform().architecture();
      default -> null;
    };
  }
}
