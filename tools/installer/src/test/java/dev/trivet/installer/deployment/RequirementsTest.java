package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.Platform;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RequirementsTest {
  private static final Server BARE = new Server("10.0.0.1", null);
  private static final String GOOD =
      """
      kernel 6.1.0-18-amd64
      fuse a:e5
      free 20000000
      listen 00000000:0016
      address 10.0.0.1/24
      """;

  @Test
  void aSuitableServerHasNoProblem() {
    assertThat(ofHost(GOOD, true)).isEmpty();
    assertThat(Requirements.ofEngine(platform("20.10.24+dfsg1", "x86_64", 2L << 30), "amd64"))
        .isEmpty();
  }

  @Test
  void eachDefectOfTheHostIsOneProblem() {
    assertThat(ofHost(GOOD.replace("a:e5", ""), true))
        .singleElement()
        .asString()
        .contains("no /dev/fuse");
    assertThat(ofHost(GOOD.replace("6.1.0", "4.19.0"), true))
        .singleElement()
        .asString()
        .contains("Linux 4.19.0");
    assertThat(ofHost(GOOD.replace("20000000", "1024"), true))
        .singleElement()
        .asString()
        .contains("1 MiB free");
    assertThat(ofHost(GOOD.replace("0016", "094C"), true))
        .singleElement()
        .asString()
        .contains("port 2380");
    assertThat(ofHost(GOOD.replace("0016", "0949"), false))
        .singleElement()
        .asString()
        .contains("port 2377");
    assertThat(ofHost(GOOD.replace("0.1/24", "0.11/24"), true))
        .singleElement()
        .asString()
        .contains("not an address");
  }

  @Test
  void onlyTheChosenS3PortMustBeFree() {
    String withMinio = GOOD.replace("0016", "2328");

    assertThat(ofHost(withMinio, true))
        .singleElement()
        .asString()
        .contains("port 9000", "--s3-port");
    assertThat(
            Requirements.ofHost(
                BARE, HostFacts.parse(withMinio.lines().toList()), Deployment.portsWith(8333)))
        .isEmpty();
  }

  @Test
  void aServerWithoutANodeMayUseItsPortsAndDisk() {
    assertThat(ofHost(GOOD.replace("0016", "094C").replace("20000000", "1024"), false)).isEmpty();
  }

  @Test
  void eachDefectOfTheEngineIsOneProblem() {
    assertThat(Requirements.ofEngine(platform("20.9.1", "aarch64", 512L << 20), "amd64"))
        .satisfiesExactly(
            problem -> assertThat(problem).contains("Docker 20.9.1"),
            problem -> assertThat(problem).contains("image is for amd64"),
            problem -> assertThat(problem).contains("512 MiB"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{LiveRestoreEnabled: true} | live-restore",
        "{FirewallBackend: {Driver: 'nftables+firewalld'}} | firewall-backend",
        "{DockerRootDir: '/var/snap/docker/common/var-lib-docker'} | snap",
        "{SecurityOptions: ['name=selinux']} | selinux-enabled",
        "{SecurityOptions: ['name=rootless']} | rootless",
        "{SecurityOptions: ['name=apparmor', 'name=userns']} | userns-remap"
      })
  void anUnsuitableSettingIsNamed(String info, String setting) {
    assertThat(Requirements.ofConfiguration(PartialResponses.info(Json.parse(info))))
        .singleElement()
        .asString()
        .contains(setting);
  }

  @Test
  void dockersDefaultSettingsPass() {
    String info =
        "{LiveRestoreEnabled: false, FirewallBackend: {Driver: 'iptables'},"
            + " DockerRootDir: '/var/lib/docker', SecurityOptions: ['name=cgroupns']}";

    assertThat(Requirements.ofConfiguration(PartialResponses.info(Json.parse(info)))).isEmpty();
  }

  private static List<String> ofHost(String output, boolean getsNode) {
    return Requirements.ofHost(
        BARE,
        HostFacts.parse(output.lines().toList()),
        getsNode ? Deployment.portsWith(9000) : List.of());
  }

  private static Platform platform(String version, String machine, long memory) {
    return new Platform(version, "linux", machine, memory);
  }
}
