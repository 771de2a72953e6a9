package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What {@code mount}, {@code umount} and the drivers print in each form of output. They are
 * processes: what they do outlasts a call, and ends with them.
 */
@Tag("long")
final class MountFormsIT extends MountedVolumes {
  /** What a command prints as each form; {@code @} stands for a path. */
  private record Forms(String table, String json, String yaml, String value) {
    static Forms ofPlace(String table) {
      return new Forms(table, "{\"path\":\"@\"}", "path: \"@\"", "@");
    }

    String of(String form, Object path) {
      String text =
          switch (form) {
            case "json" -> json;
            case "yaml" -> yaml;
            case "value" -> value;
            default -> table;
          };
      return text.replace("@", path.toString());
    }
  }

  private static final List<String> FORMS = List.of("table", "json", "yaml", "value");

  @Test
  void aMountAndItsEndAreToldInEachForm() throws Exception {
    Forms mounted = Forms.ofPlace("mounted " + volume + " at @");
    Forms unmounted = new Forms("unmounted @", "{}", "{}", "");
    String place = directory.toString();
    for (String form : FORMS) {
      Process mount = start(form, "mount", volume, place);
      try (BufferedReader said = mount.inputReader()) {
        assertThat(said.readLine()).isEqualTo(mounted.of(form, place));

        Process umount = start(form, "umount", place);

        assertThat(new String(umount.getInputStream().readAllBytes(), UTF_8).strip())
            .isEqualTo(unmounted.of(form, place));
        assertThat(umount.waitFor()).isZero();
        assertThat(said.readLine()).isNull();
        assertThat(mount.waitFor()).isZero();
      }
    }
  }

  @Test
  void aMountThatCannotSayThatItIsThereEndsAndFreesTheVolume() throws Exception {
    ProcessBuilder builder = command("table", "mount", volume, directory.toString());
    Process mount = builder.redirectOutput(new File("/dev/full")).start();

    assertThat(mount.waitFor()).isEqualTo(ErrorCode.LOCAL_IO.exitCode());
    try (VolumeMount again = mount()) {
      assertThat(again.local().isCertain()).isTrue();
    }
  }

  @Test
  void theDriversSocketIsToldInEachForm() throws Exception {
    Forms serving = Forms.ofPlace("serving volumes at @");
    String socket = directory.resolve("driver.sock").toString();
    String mounts = "--mounts=" + directory.resolve("mounts");
    for (String form : FORMS) {
      Process driver = start(form, "volume-plugin", "--socket", socket, mounts);
      try (BufferedReader said = driver.inputReader()) {
        assertThat(said.readLine()).isEqualTo(serving.of(form, socket));

        driver.toHandle().destroy();

        assertThat(said.readLine()).isNull();
      }
    }
  }

  @Test
  void theCsiDriverPrintsItsSocketAsJson() throws Exception {
    Process driver =
        start("json", "csi", "--node-id=a", "--kubelet-dir=" + folder, "--state-dir=" + folder);
    try (BufferedReader output = driver.inputReader()) {
      assertThat(output.readLine())
          .isEqualTo("{\"path\":\"" + folder + "/plugins/csi.trivet.dev/csi.sock\"}");
    } finally {
      driver.destroyForcibly().waitFor();
    }
  }

  private static Process start(String form, String... arguments) throws IOException {
    return command(form, arguments).start();
  }

  private static ProcessBuilder command(String form, String... arguments) {
    List<String> command = new ArrayList<>(cluster.java());
    command.addAll(List.of(arguments));
    command.addAll(List.of("-o", form));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("TRIVET_ENDPOINTS", String.join(",", cluster.endpoints()));
    return builder.redirectError(ProcessBuilder.Redirect.INHERIT);
  }
}
