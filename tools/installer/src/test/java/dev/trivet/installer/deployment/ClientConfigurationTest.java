package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClientConfigurationTest {
  private static final List<String> HOSTS = List.of("10.0.0.1", "10.0.0.2");

  @TempDir private Path directory;

  @Test
  void thePasswordIsInAFileThatOnlyItsOwnerCanRead() throws IOException {
    Path file =
        new ClientConfiguration(directory.resolve("a\\b"))
            .write(HOSTS, "the CA", new Account("root", "hidden"));

    Properties settings = new Properties();
    settings.load(new StringReader(Files.readString(file)));
    Path password = Path.of(settings.getProperty("password-file"));
    assertThat(settings)
        .containsEntry("endpoints", "10.0.0.1:2379,10.0.0.2:2379")
        .containsEntry("user", "root");
    assertThat(Path.of(settings.getProperty("cacert"))).hasContent("the CA");
    assertThat(password).hasContent("hidden");
    assertThat(Files.getPosixFilePermissions(password))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void theOperatorsOwnSettingsAreNeverChanged() throws IOException {
    String own = "endpoints = 10.0.0.1:2379,10.0.0.2:2379\n";
    Path operators = Files.writeString(directory.resolve("trivet.properties"), own);
    ClientConfiguration configuration = new ClientConfiguration(directory);

    Path written = configuration.write(HOSTS, "", null);
    configuration.replaceEndpoints("10.0.0.2", List.of("10.0.0.7"));

    assertThat(operators).hasContent(own);
    assertThat(written).content().endsWith("endpoints = 10.0.0.7:2379\n");
  }
}
