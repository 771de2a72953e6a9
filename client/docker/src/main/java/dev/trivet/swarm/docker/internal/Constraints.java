package dev.trivet.swarm.docker.internal;

import dev.trivet.swarm.docker.internal.api.SwarmNode;
import dev.trivet.swarm.docker.internal.api.TaskSpec;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates placement constraints. Source: Docker's reference of {@code service create
 * --constraint}. Only the name of a label is case-sensitive.
 */
public final class Constraints {
  private static final Pattern FORM = Pattern.compile("\\s*(.*?)\\s*(==|!=)\\s*(.*?)\\s*");
  private static final String NODE_LABEL = "node.labels.";
  private static final String ENGINE_LABEL = "engine.labels.";

  private Constraints() {}

  public static boolean allow(TaskSpec task, SwarmNode server) {
    return task.constraints().stream().allMatch(constraint -> allows(constraint, server));
  }

  /** A constraint that this class does not understand excludes no server. */
  static boolean allows(String constraint, SwarmNode server) {
    Matcher parts = FORM.matcher(constraint);
    String value = parts.matches() ? valueOf(parts.group(1), server) : null;
    return value == null || value.equalsIgnoreCase(parts.group(3)) == parts.group(2).equals("==");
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
