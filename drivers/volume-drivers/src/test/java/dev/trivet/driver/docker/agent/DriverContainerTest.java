package dev.trivet.driver.docker.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.driver.docker.VolumePlugin;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DriverContainerTest {
  @Test
  void theRequestIsJsonThatGivesTheDriverWhatAMountNeeds() throws Exception {
    var container = new DriverContainer("a\"b\\c:1", "10.0.0.1:2379,10.0.0.2:2379", Access.free());

    Struct.Builder request = Struct.newBuilder();
    JsonFormat.parser().merge(container.createBody(), request);

    assertThat(request.getFieldsOrThrow("Image").getStringValue()).isEqualTo("a\"b\\c:1");
    Struct host = request.getFieldsOrThrow("HostConfig").getStructValue();
    assertThat(host.getFieldsOrThrow("PidMode").getStringValue()).isEqualTo("host");
    assertThat(host.getFieldsOrThrow("CapAdd").getListValue().getValuesList())
        .extracting(Value::getStringValue)
        .containsExactly("SYS_ADMIN", "NET_ADMIN", "SYS_PTRACE");
    assertThat(host.getFieldsOrThrow("LogConfig").toString()).contains("max-size");
    assertThat(host.getFieldsOrThrow("Devices").toString()).contains("/dev/fuse");
    assertThat(request.getFieldsOrThrow("StopTimeout").getNumberValue())
        .isEqualTo(VolumePlugin.STOP_SECONDS);
    assertThat(host.getFieldsOrThrow("Binds").toString())
        .contains("/var/lib/docker-plugins:/var/lib/docker-plugins:rshared");
  }

  @Test
  void theRequestCarriesTheLabelByWhichItIsFoundAgain() {
    var container = new DriverContainer("trivet:1", "n1:2379", Access.free());

    assertThat(container.createBody()).contains(container.label());
  }

  @Test
  void aContainerWithOtherSettingsIsDetected() {
    var container = new DriverContainer("trivet:1", "n1:2379", Access.free());

    assertThat(container.label())
        .isEqualTo(new DriverContainer("trivet:1", "n1:2379", Access.free()).label())
        .isNotEqualTo(new DriverContainer("trivet:2", "n1:2379", Access.free()).label())
        .isNotEqualTo(new DriverContainer("trivet:1", "n2:2379", Access.free()).label());
  }

  @Test
  void theAgentsCredentialsArePassedOnAndAChangedSecretReplacesTheContainer(@TempDir Path root)
      throws Exception {
    Path folder = Files.createDirectories(root.resolve("run/secrets"));
    Files.writeString(folder.resolve("password"), "old");
    Map<String, String> environment =
        Map.of("TRIVET_USER", "driver", "TRIVET_PASSWORD_FILE", "/run/secrets/password", "A", "b");
    var before = new DriverContainer("trivet:1", "n1:2379", Access.given(environment, root));
    var same = new DriverContainer("trivet:1", "n1:2379", Access.given(environment, root));
    Files.writeString(folder.resolve("password"), "new");
    var after = new DriverContainer("trivet:1", "n1:2379", Access.given(environment, root));

    Struct.Builder request = Struct.newBuilder();
    JsonFormat.parser().merge(before.createBody(), request);

    assertThat(request.getFieldsOrThrow("Env").getListValue().getValuesList())
        .extracting(Value::getStringValue)
        .containsExactly("TRIVET_PASSWORD_FILE=/run/secrets/password", "TRIVET_USER=driver");
    assertThat(before.label()).isEqualTo(same.label()).isNotEqualTo(after.label());
    assertThat(before.createBody()).doesNotContain("old");
  }

  @Test
  void endpointsMayHaveSpacesAndASchemeAndThePlainFormIsUnchanged() {
    assertThat(new DriverContainer("trivet:1", "n1:1, n2:2\r", Access.free()).endpoints())
        .isEqualTo("n1:1,n2:2");
    assertThat(new DriverContainer("trivet:1", "https://n1:1/,n2:2", Access.free()).endpoints())
        .isEqualTo("https://n1:1,https://n2:2");
  }

  @Test
  void endpointsWithoutAPortAreRejected() {
    assertThatThrownBy(() -> new DriverContainer("trivet:1", "n1", Access.free()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("'n1'");
  }

  @Test
  void onlyADriverForVolumesCountsAsAnnounced() {
    assertThat(knowsDriver("{Plugins:{Volume:[local,trivet]}}")).isTrue();
    assertThat(knowsDriver("{Plugins:{Volume:[local]},X:[trivet]}")).isFalse();
  }

  private static boolean knowsDriver(String info) {
    return VolumeAgent.knowsDriver(PartialResponses.info(Json.parse(info)));
  }
}
