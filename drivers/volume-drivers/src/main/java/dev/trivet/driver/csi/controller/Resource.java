package dev.trivet.driver.csi.controller;

import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The kinds of object that the controller changes. */
public enum Resource {
  CLAIM("PersistentVolumeClaim", "persistentvolumeclaims"),
  VOLUME("PersistentVolume", "persistentvolumes");

  public final String kind;
  private final String plural;

  Resource(String kind, String plural) {
    this.kind = kind;
    this.plural = plural;
  }

  /** The path of the objects in all namespaces. */
  public String collection() {
    return "/api/v1/" + plural;
  }

  public static String volumePath(String name) {
    return VOLUME.path("", name);
  }

  public String path(ApiObject object) {
    return path(object.namespace(), object.name());
  }

  public String path(String namespace, String name) {
    String scope = namespace.isEmpty() ? "" : "namespaces/" + namespace + "/";
    return "/api/v1/" + scope + plural + "/" + KubernetesApi.escape(name);
  }

  /** Adds or removes a finalizer. Fails with a conflict if the object has changed. */
  public void setFinalizer(
      KubernetesApi api, ApiObject object, String finalizer, boolean isPresent) {
    List<String> finalizers = new ArrayList<>(object.finalizers());
    if (finalizers.removeIf(finalizer::equals) == isPresent) {
      return;
    }
    if (isPresent) {
      finalizers.add(finalizer);
    }
    Map<String, Object> metadata =
        Map.of("resourceVersion", object.resourceVersion(), "finalizers", finalizers);
    var _ = api.patch(path(object), Map.of("metadata", metadata));
  }
}
