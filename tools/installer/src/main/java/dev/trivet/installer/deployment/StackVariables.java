package dev.trivet.installer.deployment;

import dev.trivet.docker.model.Service;
import dev.trivet.installer.stack.StackFiles;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The values for the variables of the stack files. */
public final class StackVariables {
  public static final String CONFIG = "TRIVET_STACK_CONFIG";
  public static final String AUTHORITY = "TRIVET_STACK_AUTHORITY";
  public static final String CERTIFICATE = "TRIVET_STACK_CERTIFICATE";
  public static final String KEY = "TRIVET_STACK_KEY";
  public static final String DRIVER_PASSWORD = "TRIVET_STACK_DRIVER_PASSWORD";
  public static final String MEMORY = "TRIVET_STACK_NODE_MEMORY";
  public static final String MTU = "TRIVET_STACK_MTU";
  public static final String S3_PORT = "TRIVET_STACK_S3_PORT";
  static final String KEY_HISTORY = "TRIVET_STACK_KEY_HISTORY";
  static final String CONFIG_PREFIX = "trivet-node-";

  private StackVariables() {}

  /** Names the secrets that the services use, or without services, the newest ones. */
  public static Map<String, String> of(
      Deployment deployment, Image image, List<String> hosts, boolean isSecure) {
    Map<String, String> variables = new TreeMap<>();
    variables.put("TRIVET_STACK_IMAGE", image.reference());
    variables.put("TRIVET_ENDPOINTS", Deployment.endpointsOf(hosts));
    Deployment.NUMBERS.forEach(
        number -> variables.put("TRIVET_STACK_HOST_" + number, hosts.get(number - 1)));
    variables.put("TRIVET_STACK_SECRET", secret(deployment, "trivet-secret", Secrets.CLUSTER));
    variables.put(KEY_HISTORY, keyHistory(deployment));
    setS3Port(variables, deployment.s3Port());
    if (isSecure) {
      variables.put(AUTHORITY, secret(deployment, Deployment.CA_FILE, Secrets.CA));
      variables.put(
          CERTIFICATE, secret(deployment, Deployment.CERTIFICATE_FILE, Secrets.CERTIFICATE));
      variables.put(KEY, secret(deployment, Deployment.KEY_FILE, Secrets.KEY));
      String root = secret(deployment, Deployment.ROOT_PASSWORD_FILE, Secrets.ROOT_PASSWORD);
      if (!root.isEmpty()) {
        variables.put(StackFiles.ROOT_PASSWORD, root);
      }
      Service agent = deployment.agent();
      String password = agent == null ? "" : agent.secret("password");
      variables.put(
          DRIVER_PASSWORD,
          password.isEmpty()
              ? Secrets.current(Secrets.DRIVER_PASSWORD, deployment.secrets())
              : password);
    }
    if (!deployment.nodes().isEmpty()) {
      Service node = deployment.anyNode();
      node.container().configs().stream()
          .findFirst()
          .ifPresent(config -> variables.put(CONFIG, config.name()));
      long limit = node.spec().task().memoryLimitBytes();
      if (limit > 0) {
        variables.put(MEMORY, (limit >> 20) + "M");
      }
    }
    return variables;
  }

  /** The default needs no variable. */
  public static void setS3Port(Map<String, String> variables, int port) {
    if (port != Deployment.S3_PORT) {
      variables.put(S3_PORT, Integer.toString(port));
    }
  }

  /** Only a new cluster discards history. An uninstalled one has left its secret with its data. */
  private static String keyHistory(Deployment deployment) {
    if (deployment.nodes().isEmpty()) {
      return Secrets.of(Secrets.CLUSTER, deployment.secrets()).isEmpty() ? "24h" : "0";
    }
    String running = deployment.anyNode().variable(KEY_HISTORY);
    return running.isEmpty() ? "0" : running;
  }

  /**
   * After a server was replaced, only its node has the certificate that names all three addresses.
   */
  private static String secret(Deployment deployment, String file, String kind) {
    List<String> used =
        deployment.nodes().values().stream().map(node -> node.secret(file)).toList();
    if (used.isEmpty()) {
      return Secrets.current(kind, deployment.secrets());
    }
    return Secrets.of(kind, used).isEmpty() ? used.getFirst() : Secrets.current(kind, used);
  }
}
