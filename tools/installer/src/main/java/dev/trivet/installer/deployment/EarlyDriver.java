package dev.trivet.installer.deployment;

import com.google.protobuf.ByteString;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.ContainerSpec.FileReference;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.Service;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/**
 * Starts the volume driver on a server before that joins the swarm. Swarm would start other tasks
 * together with the agent, and Docker would give those that name no driver an empty local volume.
 * The server cannot join paused, because it would then get no agent either.
 *
 * <p>The agent runs once as a plain container, with the settings and secrets of its service.
 */
final class EarlyDriver {
  private static final String NAME = "trivet-first-agent";
  private static final String SOCKET = "/var/run/docker.sock";

  private EarlyDriver() {}

  static void start(SwarmSession session, Service agent, Server server) {
    Daemon daemon = session.daemonOf(server);
    DockerApi docker = new DockerApi(daemon);
    String container = "/containers/" + NAME;
    daemon.delete(container + "?force=1&v=1");
    var _ = daemon.post("/containers/create?name=" + NAME, request(agent, daemon));
    try {
      if (!agent.container().secrets().isEmpty()) {
        byte[] secrets = secretsOf(session, agent);
        var _ =
            daemon.upload(
                "PUT",
                container + "/archive?path=/",
                new ByteArrayInputStream(secrets),
                secrets.length);
      }
      daemon.require("POST", container + "/start", null);
      session
          .progress()
          .await(
              "the volume driver runs on " + server,
              () ->
                  docker.info().volumeDrivers().contains(Deployment.DRIVER)
                      ? List.of()
                      : List.of("Docker has not found it"));
    } finally {
      daemon.delete(container + "?force=1&v=1");
    }
  }

  private static Json request(Service agent, Daemon daemon) {
    Json request =
        Json.object()
            .put("Image", Image.of(agent).orAnyOn(daemon))
            .put("Cmd", agent.container().arguments())
            .put("Env", agent.container().environment())
            .put("Labels", Map.of(HelperTask.LABEL, "true"));
    request
        .child("HostConfig")
        .put("NetworkMode", "none")
        .put("Binds", List.of(SOCKET + ":" + SOCKET))
        .put("Tmpfs", Map.of("/var/lib/trivet", ""));
    return request;
  }

  private static byte[] secretsOf(SwarmSession session, Service agent) {
    List<FileReference> secrets = agent.container().secrets();
    Map<String, ByteString> contents =
        SecretReader.readBytes(
            session, agent.image(), secrets.stream().map(FileReference::name).toList());
    ByteArrayOutputStream archive = new ByteArrayOutputStream();
    try (TarArchiveOutputStream tar = new TarArchiveOutputStream(archive)) {
      for (FileReference secret : secrets) {
        ByteString content = contents.getOrDefault(secret.name(), ByteString.EMPTY);
        TarArchiveEntry entry = new TarArchiveEntry("run/secrets/" + secret.file());
        entry.setMode(0400);
        entry.setSize(content.size());
        tar.putArchiveEntry(entry);
        content.writeTo(tar);
        tar.closeArchiveEntry();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("an archive in memory cannot fail", e);
    }
    return archive.toByteArray();
  }
}
