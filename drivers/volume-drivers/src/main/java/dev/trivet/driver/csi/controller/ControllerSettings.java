package dev.trivet.driver.csi.controller;

import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * How the controller reaches Kubernetes, and what it does there.
 *
 * @param namespace of the leader's Lease
 * @param managesStorage false if the standard sidecars provision, expand and delete volumes
 * @param failsOver whether to replace the pods of a lost server
 */
public record ControllerSettings(
    KubernetesApi api, String namespace, boolean managesStorage, boolean failsOver) {
  private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");

  /**
   * Uses the service account of the pod that this process runs in.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if there is none
   */
  public static ControllerSettings ofPod(boolean managesStorage, boolean failsOver)
      throws IOException {
    String host = System.getenv("KUBERNETES_SERVICE_HOST");
    String port = System.getenv("KUBERNETES_SERVICE_PORT");
    Path token = ACCOUNT.resolve("token");
    if (host == null || port == null || !Files.exists(token)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--controller works only in a Kubernetes pod with a service account token");
    }
    URI server =
        URI.create("https://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + port);
    return new ControllerSettings(
        new KubernetesApi(server, ACCOUNT.resolve("ca.crt"), token),
        Files.readString(ACCOUNT.resolve("namespace")).strip(),
        managesStorage,
        failsOver);
  }
}
