package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.TestClients;
import dev.trivet.proto.accesskeys.AccessKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** OpenTofu's AWS provider with the configuration that the manual prints. */
@Timeout(900)
@Tag("long")
final class OpenTofuIT {
  private static final Path HOW_TO = Path.of("../docs/how-to/s3.md");
  private static final String EXAMPLE_ENDPOINT = "https://10.0.0.1:9000";

  @TempDir private Path directory;

  private final Path program = ForeignProgram.TOFU.require();
  private String endpoint = "";
  private AccessKey key = AccessKey.getDefaultInstance();

  @Test
  void aBucketWithTagsAndALifecycleRuleIsCreatedAndASecondPlanShowsNoChange() throws Exception {
    Path mirror = providerMirror();
    try (LocalCluster cluster =
        LocalCluster.at(directory, 1, List.of("-XX:TieredStopAtLevel=1")).withS3()) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(2));
      try (TrivetClient client = TestClients.connect(cluster.endpoints())) {
        key = client.access().createAccessKey("app");
      }
      endpoint = "http://" + cluster.s3Endpoints().getFirst();
      String example = Files.readString(HOW_TO).split("```hcl\n", -1)[1].split("```", -1)[0];
      assertThat(example).contains(EXAMPLE_ENDPOINT);
      Files.writeString(directory.resolve("main.tf"), example.replace(EXAMPLE_ENDPOINT, endpoint));
      tofu("init", "-plugin-dir=" + mirror);

      assertThat(tofu("apply", "-auto-approve")).contains("2 added");
      assertThat(tofu("plan")).contains("No changes.");
    }
  }

  /** Offers conda-forge's provider under the name of OpenTofu's registry, so none is contacted. */
  private Path providerMirror() throws IOException {
    Path installed =
        program.toRealPath().resolveSibling("../plugins/registry.terraform.io/hashicorp/aws");
    assumeTrue(
        Files.isDirectory(installed),
        "install conda-forge's terraform-provider-aws into the same folder as opentofu");
    Path mirror = directory.resolve("mirror");
    Path provider = Files.createDirectories(mirror.resolve("registry.opentofu.org/hashicorp/aws"));
    try (var versions = Files.list(installed)) {
      for (Path version : versions.toList()) {
        Files.createSymbolicLink(
            Files.createDirectory(provider.resolve(version.getFileName())).resolve("linux_amd64"),
            version.resolve("linux_amd64"));
      }
    }
    return mirror;
  }

  private String tofu(String... arguments) throws Exception {
    ProcessBuilder tofu = ChildProcess.s3Client(directory, endpoint, key, program.toString());
    tofu.command().addAll(List.of(arguments));
    tofu.command().addAll(List.of("-no-color", "-input=false"));
    return ChildProcess.run(tofu, directory.resolve("tofu.log"));
  }
}
