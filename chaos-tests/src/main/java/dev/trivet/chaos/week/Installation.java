package dev.trivet.chaos.week;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/** Installs Trivet on three daemons without a swarm, by the quickstart's commands. */
final class Installation {
  private static final String IMAGE = "trivet-week:0";

  private Installation() {}

  /**
   * @param image on server 1. It only gains a library with which a step can set its clock
   */
  static void run(Lab lab, Records records, String image) throws IOException {
    Path dockerfile =
        lab.write("image/Dockerfile", "FROM " + image + "\n" + Provider.clockShim(lab));
    lab.type(1, "DOCKER_BUILDKIT=0 docker build -q -t " + IMAGE + " " + dockerfile.getParent());
    lab.type(
        1,
        "docker run --rm --entrypoint /bin/busybox "
            + IMAGE
            + " tar -cC /opt/trivet deploy | tar -x");
    lab.type(1, "install deploy/host/trivet /usr/local/bin");
    lab.type(
        1,
        "TRIVET_IMAGE=%1$s trivet swarm install --image %1$s %2$s"
            .formatted(
                IMAGE, Lab.SERVERS.stream().map(lab::address).collect(Collectors.joining(" "))));
    lab.type(2, "trivet swarm login");
    lab.type(1, "docker network create -d overlay " + Release.NETWORK);
    for (String script :
        List.of(
            "database", "writer", "server", "slot", "origin", "client", "job", "www/cgi-bin/add")) {
      Path file =
          lab.write(
              records.directory.getFileName() + "/" + script,
              resource(script.replaceFirst(".*/", "")));
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
  }

  static String resource(String name) throws IOException {
    try (InputStream content =
        Objects.requireNonNull(Installation.class.getResourceAsStream("/chaos/week/" + name))) {
      return new String(content.readAllBytes(), UTF_8);
    }
  }
}
