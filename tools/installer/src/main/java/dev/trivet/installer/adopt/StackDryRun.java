package dev.trivet.installer.adopt;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.List;
import java.util.Map;

/**
 * Lets the swarm itself accept a stack's networks, configs, secrets and services before anything is
 * stopped. It deploys them under another name and without a task, and removes them again.
 */
final class StackDryRun {
  private static final String PREFIX = "trial-";
  private static final int MIN_NAME_CHARS = 12;

  private StackDryRun() {}

  /** It is as long as the stack's, because swarm limits the length of names. */
  static String nameFor(String stack) {
    return (PREFIX + Hashing.sha256().hashString(stack, UTF_8))
        .substring(0, Math.max(MIN_NAME_CHARS, stack.length()));
  }

  /**
   * @param isDeployed whether the stack runs already, and so has its ports and subnets
   */
  static void run(
      SwarmSession session, StackFile file, boolean isDeployed, Map<String, String> environment) {
    String name = nameFor(file.stack());
    Json document = withoutTasks(file.read(), isDeployed);
    // An interrupted trial may have left something.
    StackRemoval.run(session, name);
    try {
      file.deployVariant(document, name, environment);
    } catch (TrivetException e) {
      throw ErrorCode.CHECK_FAILED.exception(
          String.valueOf(e.getMessage()).replace(name, file.stack()), e);
    } finally {
      StackRemoval.run(session, name);
    }
  }

  static Json withoutTasks(Json document, boolean isDeployed) {
    for (Json service : document.fields("services").values()) {
      Json deploy = service.child("deploy");
      if (deploy.text("mode").matches("|replicated")) {
        deploy.put("replicas", 0);
      } else {
        deploy.child("placement").put("constraints", List.of("node.id == none"));
      }
      // A port of the routing mesh would take the traffic of the running application.
      service.put(
          "ports",
          service.list("ports").stream().filter(port -> port.text("mode").equals("host")).toList());
    }
    for (String kind : List.of("networks", "configs", "secrets")) {
      for (Json definition : document.fields(kind).values()) {
        if (definition.has("name") && !definition.flag("external")) {
          definition.remove("name");
        }
        if (isDeployed && definition.has("ipam")) {
          definition.remove("ipam");
        }
      }
    }
    return document;
  }
}
