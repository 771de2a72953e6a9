package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ServerCheckTest {
  @TempDir private Path sysfs;

  @ParameterizedTest
  @CsvSource({"sda,1", "luks,0", "lvm-on-luks,0", "lvm-on-both,1", "integrity,1"})
  void aDeviceIsEncryptedOnlyIfEveryPathToADiskIs(String name, int exitCode) throws Exception {
    Files.createDirectory(sysfs.resolve("sda"));
    map("luks", "CRYPT-LUKS2-01-data", "sda");
    map("integrity", "CRYPT-INTEGRITY-data", "sda");
    map("lvm-on-luks", "LVM-01", "luks");
    map("lvm-on-both", "LVM-02", "luks", "sda");

    Process shell =
        new ProcessBuilder("sh", "-c", ServerCheck.IS_ENCRYPTED + "is_encrypted " + name)
            .directory(sysfs.toFile())
            .start();

    assertThat(shell.waitFor()).isEqualTo(exitCode);
  }

  @Test
  void onceOneServerHasAFirewallAllMustShowOne() {
    assertThat(ServerCheck.firewallProblems(Map.of("a", "off", "b", "unknown: no image")))
        .isEmpty();
    assertThat(ServerCheck.firewallProblems(Map.of("a", "on", "b", "on"))).isEmpty();
    assertThat(
            ServerCheck.firewallProblems(Map.of("a", "on", "b", "off", "c", "unknown: no image")))
        .hasSize(2);
    assertThat(ServerCheck.firewallProblems(Map.of("a", "own ports", "b", "off"))).isEmpty();
    assertThat(ServerCheck.firewallProblems(Map.of("a", "own ports", "b", "on"))).hasSize(1);
    assertThat(ServerCheck.firewallProblems(Map.of("a", "no rules", "b", "own ports")))
        .containsExactly("the firewall of a: no rules");
  }

  private void map(String name, String uuid, String... lower) throws IOException {
    Files.writeString(
        Files.createDirectories(sysfs.resolve(name, "dm")).resolve("uuid"), uuid + "\n");
    Path slaves = Files.createDirectory(sysfs.resolve(name, "slaves"));
    for (String device : lower) {
      Files.createSymbolicLink(slaves.resolve(device), sysfs.resolve(device));
    }
  }
}
