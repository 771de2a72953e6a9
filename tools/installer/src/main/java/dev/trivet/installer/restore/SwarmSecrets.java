package dev.trivet.installer.restore;

import static java.util.Objects.requireNonNull;

import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.http.Json;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.SecretReader;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.proto.definitions.DockerObject;
import dev.trivet.proto.definitions.SavedSwarm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;

/**
 * Reads the secrets of a swarm's services for a backup. That takes a helper task, so it remembers
 * their content, which cannot change under one id. Not thread-safe.
 */
public final class SwarmSecrets {
  private static final int MAX_BYTES = 4 << 20;
  private static final Duration HELPER_TIMEOUT = Duration.ofMinutes(1);

  /** In Base64, by id. It has only those of the last call. */
  private final Map<String, String> contents = new HashMap<>();

  /** The secrets that the services need, and that are neither saved nor made by the installer. */
  public static NavigableSet<String> lackingIn(SavedSwarm saved) {
    NavigableSet<String> names = SwarmDefinitions.secretsOf(saved.getServicesList());
    Secrets.KINDS.forEach(kind -> Secrets.of(kind, names).forEach(names::remove));
    saved.getSecretsList().forEach(secret -> names.remove(secret.getName()));
    return names;
  }

  /** Those that the services use. A template is left out, because each task gets another text. */
  public List<DockerObject> read(DaemonAddress manager, SavedSwarm saved) {
    Set<String> wanted = lackingIn(saved);
    SwarmSession.Options options =
        new SwarmSession.Options(manager, Map.of(), "", null, Path.of("/"));
    try (SwarmSession session =
        new SwarmSession(options, new Steps(_ -> {}, HELPER_TIMEOUT, false))) {
      Map<String, String> ids = session.swarm().secrets();
      ids.keySet().retainAll(wanted);
      contents.keySet().retainAll(ids.values());
      Map<String, Json> specs = new TreeMap<>();
      ids.forEach(
          (name, id) -> specs.put(name, session.manager().get("/secrets/" + id).at("Spec")));
      session.swarm().templatedSecrets().forEach(specs::remove);
      // A driver keeps the content of its secrets.
      List<String> unread =
          specs.entrySet().stream()
              .filter(secret ->
                  !secret.getValue().has("Driver")
                      && !contents.containsKey(ids.get(secret.getKey())))
              .map(Map.Entry::getKey)
              .toList();
      if (!unread.isEmpty()) {
        String image = Image.of(Deployment.require(session).anyNode()).orAnyOn(session.manager());
        SecretReader.readBytes(session, image, unread)
            .forEach((name, bytes) ->
                contents.put(
                    requireNonNull(ids.get(name)),
                    Base64.getEncoder().encodeToString(bytes.toByteArray())));
      }
      return withContents(specs, ids);
    }
  }

  private List<DockerObject> withContents(Map<String, Json> specs, Map<String, String> ids) {
    List<DockerObject> secrets = new ArrayList<>();
    int bytes = 0;
    for (Map.Entry<String, Json> secret : specs.entrySet()) {
      String content = contents.get(ids.get(secret.getKey()));
      Json spec = content == null ? secret.getValue() : secret.getValue().put("Data", content);
      DockerObject saved =
          DockerObject.newBuilder().setName(secret.getKey()).setSpec(spec.toString()).build();
      if ((content != null || spec.has("Driver"))
          && bytes + saved.getSerializedSize() <= MAX_BYTES) {
        bytes += saved.getSerializedSize();
        secrets.add(saved);
      }
    }
    return secrets;
  }
}
