package dev.trivet.manual;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.local.TestClients;
import dev.trivet.mount.MountableMachine;
import dev.trivet.nio.TrivetFileSystems;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeTls;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The libraries with the versions of gRPC, protobuf and Netty that frameworks set. Needs Maven
 * Central.
 */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class FrameworksIT {
  private static final Path SOURCES = Path.of("src/test/resources/frameworks");
  private static final String BOOT = "org.springframework.boot:spring-boot-dependencies:";

  /** Keep docs/how-to/java-frameworks.md in step. */
  private static final Map<String, String> BOMS =
      Map.of(
          "spring-boot", BOOT + "4.2.1",
          "quarkus", "io.quarkus:quarkus-bom:4.0.2.1",
          "micronaut", "io.micronaut.platform:micronaut-platform:5.2.11");

  @TempDir static Path directory;
  private static OutsideMaven maven;
  private static TestCertificates certificates;
  private static InProcessCluster node;
  private static TrivetClient client;

  @BeforeAll
  static void resolveAndStart() throws Exception {
    maven = new OutsideMaven(directory);
    StringBuilder modules = new StringBuilder();
    for (Map.Entry<String, String> each : BOMS.entrySet()) {
      modules.append(writeModule(each.getKey(), each.getValue(), ""));
    }
    String jetty = "<groupId>org.eclipse.jetty</groupId><artifactId>jetty-server</artifactId>";
    modules.append(writeModule("jetty", BOOT + "4.2.1", "<dependency>" + jetty + "</dependency>"));
    Files.writeString(
        directory.resolve("pom.xml"),
        "<project><modelVersion>4.0.0</modelVersion>%s<packaging>pom</packaging><modules>%s</modules></project>"
            .formatted(coordinates("com.example:all:1"), modules));
    maven.run(
        directory,
        "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath",
        "-Dmdep.outputFile=class-path");
    compile("micronaut", SOURCES.resolve("Smoke.java"));

    certificates = new TestCertificates(directory, "ca").sign("node");
    TlsFiles files = new TlsFiles(certificates.certificate("node"), certificates.key("node"), null);
    NodeTls tls = new NodeTls(Certificates.read(files, InstantSource.system()), null);
    node = new InProcessCluster(directory, 1, options -> options.with(tls));
    node.awaitStart("n1");
    client =
        TestClients.builder(List.of(node.endpoint())).trust(certificates.authority()).connect();
  }

  @AfterAll
  static void stop() {
    if (client != null) {
      client.close();
    }
    if (node != null) {
      node.close();
    }
    MountableMachine.detachBelow(directory);
  }

  static List<String> frameworks() {
    return BOMS.keySet().stream().sorted().toList();
  }

  @ParameterizedTest
  @MethodSource("frameworks")
  void theClientPutsAKeyABlobAndAFile(String framework) throws Exception {
    String printed =
        run("-cp", withPrograms(framework), "Smoke", node.endpoint(), authority(), framework);

    assertThat(printed).contains("key value\n", "blob true\n", "file true\n");
    assertThat(printed).doesNotContain("Exception", "NoSuchMethodError", "gencode");
  }

  /** The smoke test runs only a small part of the code. */
  @ParameterizedTest
  @MethodSource("frameworks")
  void everyMethodThatTheClientCallsExists(String framework) throws IOException {
    List<Path> jars = Splitter.on(':').splitToStream(classPath(framework)).map(Path::of).toList();

    assertThat(Linkage.missing(jars, "(dev/trivet|com/google|io/grpc|io/netty|org/slf4j)/.*"))
        .isEmpty();
    assertThat(Linkage.missing(jars, "io/prometheus/.*")).as("an optional library").isNotEmpty();
  }

  @Test
  void jettyServesADirectoryAsTheManualSays() throws Exception {
    String manual =
        Pattern.compile("(?s)## Jetty.*?```java\\n(.*?)```")
            .matcher(Files.readString(Path.of("../docs/how-to/java-frameworks.md")))
            .results()
            .findFirst()
            .orElseThrow()
            .group(1);
    String program = Files.readString(SOURCES.resolve("JettyFiles.java"));
    compile(
        "jetty",
        Files.writeString(
            directory.resolve("JettyFiles.java"), program.replace("// MANUAL", manual)));
    var _ = client.volumes().create("site", 0, false);
    String uri = "trivet://site@" + node.endpoint() + "," + node.endpoint() + "/";

    assertThat(run("-cp", withPrograms("jetty"), "JettyFiles", uri, authority()))
        .contains("got page\ngot odd\ngot index\ngot 404\n");
  }

  @Test
  void aMountInAFatJarHasAProcessOfItsOwn() throws Exception {
    MountableMachine.require();
    Path project = directory.resolve("mount");
    Path sources = Files.createDirectories(project.resolve("src/main/java"));
    Files.copy(SOURCES.resolve("mount/pom.xml"), project.resolve("pom.xml"));
    Files.copy(SOURCES.resolve("mount/MountInJar.java"), sources.resolve("MountInJar.java"));
    maven.run(project, "package", "-Djava.version=25", "-Dtrivet.version=" + maven.version);
    Path temporary = Files.createDirectory(project.resolve("tmp"));
    var _ = client.volumes().create("mounted", 0, false);

    String printed =
        run(
            "-Djava.io.tmpdir=" + temporary,
            "-jar",
            project.resolve("target/mount-1.jar").toString(),
            node.endpoint(),
            authority(),
            "mounted",
            Files.createDirectory(project.resolve("mountpoint")).toString());

    assertThat(printed).contains("children 1\n");
    assertThat(temporary).isEmptyDirectory();
    try (FileSystem volume = TrivetFileSystems.open(client, "mounted", Map.of("wait", 0))) {
      assertThat(volume.getPath("/file")).hasSize(1 << 20);
    }
  }

  private static String writeModule(String name, String bom, String more) throws IOException {
    Files.writeString(
        Files.createDirectory(directory.resolve(name)).resolve("pom.xml"),
        Files.readString(SOURCES.resolve("module.xml"))
            .replace("NAME", name)
            .replace("FRAMEWORK", coordinates(bom))
            .replace("TRIVET", coordinates("dev.trivet:trivet-bom:" + maven.version))
            .replace("MORE", more));
    return "<module>" + name + "</module>";
  }

  private static String coordinates(String artifact) {
    return "<groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version>"
        .formatted(Splitter.on(':').splitToList(artifact).toArray());
  }

  private static String classPath(String module) throws IOException {
    return Files.readString(directory.resolve(module, "class-path")).strip();
  }

  private static String withPrograms(String module) throws IOException {
    return classPath(module) + ":" + directory.resolve("classes");
  }

  private static String authority() {
    return certificates.authority().toString();
  }

  private static void compile(String module, Path source) throws IOException {
    String classes = directory.resolve("classes").toString();
    String[] arguments = {"-proc:none", "-cp", classPath(module), "-d", classes, source.toString()};
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
  }

  private static String run(String... arguments) throws Exception {
    Path log = Files.createTempFile(directory, "program", ".log");
    Process program =
        new ProcessBuilder(OutsideMaven.java(arguments))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(program.waitFor()).as(Files.readString(log)).isZero();
      return Files.readString(log);
    } finally {
      program.destroyForcibly();
    }
  }
}
