package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerVolume;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.installer.compose.ComposeProject;
import dev.trivet.installer.compose.Literals;
import dev.trivet.installer.compose.YamlText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plans from resolved projects. ComposeVersionsIT has those of the real tools. */
final class PlannerTest {
  private static final String ID = "sha256:" + "ab".repeat(32);
  private static final String ANONYMOUS = "c".repeat(64);

  private final Path directory;
  private final List<Container> containers = new ArrayList<>();
  private final Map<String, DockerVolume> volumes = new HashMap<>();
  private final Map<String, Json> images = new HashMap<>();
  private final Map<String, Inventory.Host> elsewhere = new HashMap<>();
  private final List<Json> written = new ArrayList<>();
  private boolean isStack;
  private boolean wantsSpares = true;

  PlannerTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @Test
  void everyKindOfLocalDataGetsAVolume() throws IOException {
    Files.createDirectory(directory.resolve("uploads"));
    localVolume("blog_data");
    localVolume(ANONYMOUS);
    container(
        "app",
        """
        Mounts:
          - {Name: blog_data, Destination: /data}
          - {Source: DIR/uploads, Destination: /uploads}
          - {Source: /etc/localtime, Destination: /etc/localtime}
          - {Name: %s, Destination: /cache}
        """
            .formatted(ANONYMOUS));

    Plan plan =
        plan(
            "services: {app: {image: app, volumes: ['data:/data', 'DIR/uploads:/uploads/', '/etc/localtime:/etc/localtime:ro']}}");

    assertThat(plan.volumes())
        .containsExactly(
            new Plan.Volume(
                "blog_data-trivet", directory.resolve("blog_data"), false, false, Set.of("app")),
            new Plan.Volume(
                "blog_uploads", directory.resolve("uploads"), false, false, Set.of("app")),
            new Plan.Volume(
                "blog_app-cache", directory.resolve(ANONYMOUS), false, false, Set.of("app")));
    assertThat(plan.document().at("services", "app", "volumes"))
        .isEqualTo(
            yaml(
                """
                - data-trivet:/data
                - {type: volume, source: uploads, target: /uploads, volume: {nocopy: true}}
                - /etc/localtime:/etc/localtime:ro
                - app-cache:/cache
                """));
    assertThat(plan.mounts()).hasSize(4);
    assertThat(plan.mismatches()).isEmpty();
    assertThat(plan.obstacles()).isEmpty();
  }

  @Test
  void aNewVolumeHasNeitherAFixedNameNorThatOfALocalOne() {
    localVolume("blog_data");
    localVolume("blog_data-trivet");

    Plan plan =
        plan(
            "{services: {app: {image: app, volumes: ['data:/data']}}, volumes: {data: {name: blog_data}}}");

    assertThat(plan.document().at("volumes")).isEqualTo(yaml("data-trivet-2: {driver: trivet}"));
  }

  @Test
  void aDirectoryOutsideTheProjectIsNamedByItsEnd() {
    Plan plan =
        plan(
            "services: {app: {image: app, volumes: ['/nowhere/docker-volumes/gallery/photos:/p']}}");

    assertThat(plan.volumes()).map(Plan.Volume::name).containsExactly("blog_gallery-photos");
  }

  @Test
  void aContainerThatDiffersFromTheFilesIsReportedWithoutItsValues() {
    localVolume("blog_data");
    container(
        "app",
        """
        Config: {Env: [PASSWORD=hunter2, TOKEN=hunter3]}
        Mounts: [{Source: /srv/real, Destination: /data}, {Name: extra, Destination: /extra}]
        """);
    container("worker", "State: {Running: true}");

    Plan plan =
        plan(
            "services: {app: {image: app, volumes: ['data:/data'], environment: {PASSWORD: '', TOKEN: null}}}");

    assertThat(plan.mismatches())
        .containsExactly(
            "app: its container has another value for PASSWORD",
            "app: its container has another value for TOKEN",
            "app: its container does not have blog_data at /data",
            "app: its container has extra at /extra, and the files do not",
            "worker: it runs, but is not in the files; name its file or --profile, or stop it");
  }

  @Test
  void aContainerThatMatchesTheFilesIsNoMismatch() throws IOException {
    Files.createSymbolicLink(
        directory.resolve("link"), Files.createDirectory(directory.resolve("real")));
    file("site.conf", "rw-r--r--");
    container(
        "app",
        """
        State: {Running: true}
        Config: {Env: [USER=shop]}
        Mounts:
          - {Source: DIR/real, Destination: /data}
          - {Source: DIR/site.conf, Destination: /site}
          - {Source: DIR/site.conf, Destination: /etc/site.conf}
          - {Source: DIR/site.conf, Destination: /run/secrets/key}
        """);
    container("stopped", "State: {Running: false}");

    Plan plan =
        plan(
            """
            services:
              app:
                image: app
                environment: {USER: shop, UNSET: null}
                volumes: ["DIR/link:/data"]
                configs: [site, {source: site, target: /etc/site.conf}]
                secrets: [{source: key}]
            configs: {site: {file: DIR/site.conf}}
            secrets: {key: {file: DIR/site.conf}}
            """);

    assertThat(plan.mismatches()).isEmpty();
    assertThat(plan.document().fields("configs")).hasSize(1);
    assertThat(plan.document().fields("secrets")).hasSize(1);
    assertThat(plan.document().list("services", "app", "configs")).hasSize(2);
  }

  @Test
  void aTemplateInAVariableIsComparedOnlyOutsideAStack() {
    container("app", "Config: {Env: [HOST=n1]}");
    String project = "services: {app: {image: app, environment: {HOST: '{{.Node.Hostname}}'}}}";

    assertThat(plan(project).mismatches()).singleElement().asString().contains("HOST");
    isStack = true;
    assertThat(plan(project).mismatches()).isEmpty();
  }

  @Test
  void aMissingImageIsAMismatchOfAProjectAndANoteOfAStack() {
    String project = "services: {app: {image: app}}";

    assertThat(plan(project).mismatches()).singleElement().asString().contains("lacks the image");
    assertThat(plan(project).document().text("services", "app", "image")).isEqualTo("app");
    isStack = true;
    assertThat(plan(project).mismatches()).isEmpty();
    assertThat(plan(project).notes()).anyMatch(note -> note.contains("lacks its image"));
  }

  @Test
  void onlyAnImageFromItsOwnRepositoryIsNamedByItsDigest() {
    Map.of("pulled:1", "pulled", "built", "built", "renamed", "other")
        .forEach((name, repository) ->
            images.put(
                name, yaml("{Id: '%s', RepoDigests: ['%s@sha256:1']}".formatted(ID, repository))));

    Plan plan =
        plan(
            "services: {a: {image: 'pulled:1'}, b: {image: built, build: {context: DIR}}, c: {image: renamed}}");

    assertThat(plan.registryImages()).containsExactly("pulled:1@sha256:1");
    assertThat(plan.localImages())
        .containsOnlyKeys(
            "localhost:65536/built:abababababab", "localhost:65536/renamed:abababababab");
  }

  @Test
  void aDigestOfTheContainerdStoreCountsOnlyIfARegistryHasIt() {
    for (String name : List.of("pulled", "loaded")) {
      images.put(name, yaml("{Id: '%1$s', RepoDigests: ['%2$s@%1$s']}".formatted(ID, name)));
    }

    Plan plan = plan("services: {a: {image: pulled}, b: {image: loaded}}");

    assertThat(plan.registryImages()).containsExactly("pulled@" + ID);
    assertThat(plan.localImages()).containsOnlyKeys("localhost:65536/loaded:abababababab");
  }

  @Test
  void aTrivetVolumeThatIsExclusiveAlreadyGetsOneWriter() {
    String project =
        """
        services:
          app: {image: app, volumes: ['data:/data'], deploy: {replicas: %d, update_config: {order: start-first}}}
          tool: {image: app, volumes: ['data:/data:%s']}
        volumes: {data: {driver: trivet, name: %s}}
        """;

    Plan plan = plan(project.formatted(1, "ro", "exclusive"));

    assertThat(plan.obstacles()).isEmpty();
    assertThat(plan.document().text("services", "app", "deploy", "update_config", "order"))
        .isEqualTo("stop-first");
    assertThat(plan(project.formatted(2, "ro", "exclusive")).obstacles()).hasSize(1);
    assertThat(plan(project.formatted(1, "rw", "exclusive")).obstacles()).hasSize(1);
    assertThat(plan(project.formatted(2, "rw", "shared")).obstacles()).isEmpty();
  }

  @Test
  void onlyTheServiceWithAnExclusiveVolumeMustStopFirst() {
    Json services =
        plan("services: {app: {image: app, volumes: ['data:/data']}, proxy: {image: proxy}}")
            .document()
            .at("services");

    assertThat(services.text("app", "deploy", "update_config", "order")).isEqualTo("stop-first");
    assertThat(services.has("proxy", "deploy", "update_config")).isFalse();
  }

  @Test
  void aProjectWithoutServicesIsAnObstacle() {
    assertThat(plan("services: {}").obstacles()).singleElement().asString().contains("no service");
  }

  @Test
  void dataThatIsNotOnThisServerIsReported() {
    assertThat(plan("services: {app: {image: app, volumes: ['data:/data']}}").mismatches())
        .contains("app: blog_data does not exist on this server");
  }

  @Test
  void aValueFromTheEnvironmentStaysOutEvenIfItEqualsAnotherWord() {
    written.add(
        yaml(
            """
            services:
              app:
                image: shop
                environment: [USER=shop, "PASSWORD=${PASSWORD}", PRICE=5$$]
                command: serve -u shop -p ${PASSWORD}
                labels: {auth: "${HASH}"}
            """));

    Plan plan =
        plan(
            """
            services:
              app:
                image: shop
                environment: {USER: shop, PASSWORD: shop, PRICE: 5$, FROM_FILE: "{{x}}"}
                command: [serve, -u, shop, -p, shop]
                labels: {auth: $apr1$x}
            """);

    Json app = plan.document().at("services", "app");
    assertThat(app.textFields("environment"))
        .isEqualTo(
            Map.of(
                "USER",
                "shop",
                "PRICE",
                "5$$",
                "PASSWORD",
                "${STACK_APP_PASSWORD:?}",
                "FROM_FILE",
                "${STACK_APP_FROM_FILE:?}"));
    assertThat(app.texts("command"))
        .containsExactly("serve", "-u", "${STACK_APP_COMMAND:?}", "-p", "${STACK_APP_COMMAND_2:?}");
    assertThat(plan.variables())
        .containsEntry("STACK_APP_AUTH", "$apr1$x")
        .containsEntry("STACK_APP_FROM_FILE", "{{\"{{\"}}x}}");
  }

  @Test
  void mountedFilesBecomeConfigsAndPrivateOnesSecrets() throws IOException {
    file("site.conf", "rw-r--r--");
    file("tls.key", "rw-------");

    Plan plan =
        plan(
            "services: {app: {image: app, volumes: ['DIR/site.conf:/site.conf', 'DIR/tls.key:/tls.key:ro']}}");

    assertThat(plan.document().at("configs")).isEqualTo(yaml("site-conf: {file: ./site.conf}"));
    assertThat(plan.document().at("secrets")).isEqualTo(yaml("tls-key: {file: ./tls.key}"));
    assertThat(YamlText.format(plan.document())).contains("mode: 0o600");
    assertThat(plan.mounts().getFirst()).endsWith("which the container can no longer write");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          app: {image: a, privileged: true}                                     | does not support privileged
          app: {image: a, devices: [/dev/dri]}                                  | does not support devices
          app: {image: a, volumes_from: [other]}                                | does not support volumes_from
          app: {image: a, network_mode: 'service:vpn'}                          | network_mode service:vpn
          app: {image: a, ports: ['9000:9000']}                                 | Trivet's nodes use port 9000
          app: {image: a, volumes: ['DIR/acme.json:/acme.json']}                | looks like data
          app: {image: a, volumes: ['DIR:/app']}                                | the stack file would be inside
          app: {image: a, volumes: ['DIR/a:/a', 'DIR/a/b:/b']}                  | no longer share their files
          app: {image: a, volumes: [{type: image, source: b, target: /b}]}      | the mount of type image
          app: {image: a, volumes: [/cache], scale: 2}                          | each replica has its own
          a: {image: a, volumes: ['DIR/a:/a']}, b: {image: b, volumes: ['DIR/a:/a']} | a database's files
          a.b: {image: a}                                                       | rejects the service name blog_a.b
          db: {image: postgres, volumes: ['db:/var/lib/pg']}, b: {image: b, volumes: ['db:/b:ro']} | a database's files
          """)
  void anObstacleIsNamed(String services, String obstacle) throws IOException {
    file("acme.json", "rw-------");
    Files.createDirectories(directory.resolve("a/b"));
    file("a/b/vault.sqlite3", "rw-------");

    assertThat(plan("services: {" + services + "}").obstacles())
        .anyMatch(each -> each.contains(obstacle));
  }

  @Test
  void aPortOfOneAddressIsNotOpenedToAllAndUnsupportedSettingsAreNamed() {
    Plan plan =
        plan(
            """
            services:
              app:
                image: app
                container_name: front
                ports: ["127.0.0.1:5432:5432/tcp", "0.0.0.0:53:53/udp", {target: 80, published: "8080"}]
                security_opt: [no-new-privileges]
                healthcheck: {start_interval: 1s}
                some_future_setting: 1
            """);

    assertThat(plan.document().at("services", "app", "ports"))
        .isEqualTo(
            yaml(
                "[{target: 53, published: 53, protocol: udp, mode: host}, {target: 80, published: 8080, mode: host}]"));
    assertThat(plan.document().texts("services", "app", "networks", "default-overlay", "aliases"))
        .containsExactly("front");
    assertThat(plan.document().has("networks", "default-overlay", "name")).isFalse();
    assertThat(
            plan.document().text("networks", "default-overlay", "driver_opts", Networks.MTU_OPTION))
        .isEqualTo("1450");
    assertThat(String.join("\n", plan.notes()))
        .contains(
            "port 5432 is no longer published",
            "healthcheck.start_interval, security_opt, some_future_setting");
  }

  @Test
  void keptDataPinsItsServiceAndAMisspeltChoiceIsAnObstacle() {
    localVolume("blog_data");
    String project = "services: {app: {image: app, volumes: ['data:/data', 'DIR/media:/media']}}";

    Plan plan = plan(project, "data", "./media");

    assertThat(plan.volumes()).isEmpty();
    assertThat(plan.obstacles()).isEmpty();
    assertThat(plan.document().at("volumes")).isEqualTo(yaml("data: {driver: local}"));
    assertThat(plan.document().texts("services", "app", "deploy", "placement", "constraints"))
        .containsExactly("node.id == id1");
    assertThat(plan(project, "dta").obstacles()).singleElement().asString().contains("dta");
  }

  @Test
  void aVolumeOfTwoServicesIsSharedAndANetworkFileSystemStays() {
    Plan plan =
        plan(
            """
            services:
              php: {image: php, volumes: ["site:/site", "nas:/nas"]}
              web: {image: web, volumes: ["site:/site:ro"]}
            volumes:
              nas: {driver_opts: {type: cifs, o: "password=hunter2", device: //nas/x}}
            """);

    assertThat(plan.volumes()).map(Plan.Volume::name).containsExactly("blog_site");
    assertThat(plan.document().text("volumes", "site", "driver_opts", "sharing"))
        .isEqualTo("delegated");
    assertThat(plan.document().toString()).contains("STACK_NAS_O").doesNotContain("hunter2");
  }

  @Test
  void aDatabaseGetsTheAdviceOnFailoversAndEachImageIsFixed() {
    images.put(
        "mysql:8.0",
        yaml("{Id: x, RepoDigests: ['mysql@sha256:1'], Config: {Volumes: {/var/lib/mysql: {}}}}"));
    images.put("blog_init", Json.object().put("Id", ID));

    Plan plan =
        plan(
            """
            services:
              db: {image: "mysql:8.0", depends_on: {init: {condition: service_completed_successfully}}}
              init: {build: {context: DIR}}
            """);

    assertThat(plan.document().at("services", "db", "deploy"))
        .isEqualTo(
            yaml(
                """
                replicas: 3
                endpoint_mode: dnsrr
                restart_policy: {condition: any, delay: 1s}
                update_config: {order: stop-first}
                rollback_config: {order: stop-first}
                placement: {max_replicas_per_node: 1, constraints: [node.role == manager]}
                """));
    assertThat(plan.volumes()).singleElement().matches(Plan.Volume::hasSpares);
    assertThat(plan.document().fields("volumes").values())
        .singleElement()
        .matches(volume -> volume.text("driver_opts", "spares").equals("true"));
    assertThat(plan.document().text("services", "init", "deploy", "restart_policy", "condition"))
        .isEqualTo("on-failure");
    assertThat(plan.localImages()).isEqualTo(Map.of("localhost:65536/blog-init:abababababab", ID));
    assertThat(plan.notes()).anyMatch(note -> note.contains("O_DIRECT"));
  }

  @Test
  void aJobWithADatabasesImageIsNoDatabase() {
    images.put(
        "postgres:17",
        yaml(
            "{Id: x, RepoDigests: ['postgres@sha256:1'], Config: {Volumes: {/var/lib/postgresql/data: {}}}}"));

    Plan plan =
        plan(
            """
            services:
              seed: {image: "postgres:17"}
              app: {image: app, depends_on: {seed: {condition: service_completed_successfully}}}
            """);

    Json deploy = plan.document().at("services", "seed", "deploy");
    assertThat(deploy.number("replicas")).isOne();
    assertThat(deploy.text("restart_policy", "condition")).isEqualTo("on-failure");
    assertThat(deploy.fields("labels")).containsOnlyKeys(Jobs.LABEL);
    assertThat(plan.document().has("services", "app", "deploy", "labels")).isFalse();
    assertThat(plan.volumes()).singleElement().matches(volume -> !volume.hasSpares());
  }

  @Test
  void aDatabaseHasOneReplicaUnlessSparesAreWanted() {
    wantsSpares = false;

    Plan plan = plan("services: {db: {image: postgres, volumes: ['db:/var/lib/pg']}}");

    assertThat(plan.volumes()).singleElement().matches(volume -> !volume.hasSpares());
    assertThat(plan.document().number("services", "db", "deploy", "replicas")).isOne();
    assertThat(plan.document().has("services", "db", "deploy", "placement")).isFalse();
  }

  @Test
  void aDatabaseOnWorkersGetsNoSpares() {
    Plan plan =
        plan(
            "services: {db: {image: postgres, volumes: ['db:/var/lib/pg'], deploy: {placement: {constraints: [node.role == worker]}}}}");

    assertThat(plan.volumes()).singleElement().matches(volume -> !volume.hasSpares());
  }

  @Test
  void aCopiedDirectoryIsNamedAndThatOfADatabaseNeedsNoOption() throws IOException {
    Files.createDirectory(directory.resolve("db"));
    file("db/PG_VERSION", "rw-------");

    Plan plan = plan("services: {db: {image: postgres, volumes: ['DIR/db:/var/lib/pg']}}");

    assertThat(plan.document().texts("services", "db", "volumes"))
        .containsExactly("db:/var/lib/pg");
    assertThat(plan.notes()).anyMatch(note -> note.startsWith(directory + "/db is copied once"));
  }

  @Test
  void aVariableFromAForgottenFileIsAMismatch() {
    container("app", "Config: {Env: [PATH=/bin, MODE=live, SECRET=hunter2, https_proxy=http://p]}");
    images.put(ID, yaml("{Id: '%s', Config: {Env: [PATH=/bin, MODE=test]}}".formatted(ID)));

    assertThat(plan("services: {app: {image: app}}").mismatches())
        .containsExactly(
            "app: its container has MODE, and the files do not",
            "app: its container has SECRET, and the files do not");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          healthcheck: {test: [CMD, wget, "http://api/"]}                          | true
          healthcheck: {test: "mysqladmin ping -h api"}                            | true
          healthcheck: {test: "nc -z front 80"}, container_name: front             | true
          healthcheck: {test: "curl http://u@a:80"}, networks: {n: {aliases: [a]}} | true
          healthcheck: {test: [CMD, wget, "http://api/"]}, hostname: api           | false
          healthcheck: {test: [CMD, wget, "http://api/"], disable: true}           | false
          healthcheck: {test: "curl http://localhost/api http://api.example.com"}  | false
          healthcheck: {test: "pg_isready -U api -d api"}                          | false
          """)
  void aHealthCheckThatUsesTheServicesNameIsAnObstacle(String settings, boolean isObstacle) {
    List<String> obstacles = plan("services: {api: {image: app, " + settings + "}}").obstacles();

    assertThat(obstacles.toString().contains("health check uses the name")).isEqualTo(isObstacle);
  }

  @Test
  void anUnhealthyContainerIsAnObstacle() {
    container("app", "State: {Running: true, Health: {Status: unhealthy}}");
    container("well", "State: {Running: true, Health: {Status: healthy}}");

    assertThat(plan("services: {app: {image: app}, well: {image: app}}").obstacles())
        .singleElement()
        .asString()
        .startsWith("app: its container is unhealthy");
  }

  @Test
  void aStackLosesItsPinAndItsDataOnAnotherServerIsAnObstacle() {
    isStack = true;
    localVolume("blog_data");
    String project =
        "services: {app: {image: app, volumes: ['data:/data'], deploy: {placement: {constraints: [node.hostname == n1, node.role == manager]}}}}";

    assertThat(
            plan(project).document().texts("services", "app", "deploy", "placement", "constraints"))
        .containsExactly("node.role == manager");
    elsewhere.put("app", new Inventory.Host("id2", "n2"));
    assertThat(plan(project).obstacles()).singleElement().asString().contains("is on n2");
  }

  @Test
  void theStackFileReplacesOnlyAnUneditedPlan() throws IOException {
    StackFile file = new StackFile(directory.resolve("blog.stack.yml"), "blog");
    Plan first = plan("services: {app: {image: first}}");
    Plan second = plan("services: {app: {image: second}}");
    assertThat(file.write(first)).isFalse();
    assertThat(file.write(second)).isFalse();
    assertThat(Files.getPosixFilePermissions(file.variables()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));

    Files.writeString(file.path(), "# mine\n", StandardOpenOption.APPEND);

    assertThat(file.write(second)).isTrue();
    assertThatThrownBy(() -> file.write(first)).hasMessageContaining("has your edits");
    assertThat(file.path()).content().contains("second", "# mine");
    Path compose = file("compose.yml", "rw-r--r--");
    assertThatThrownBy(() -> new StackFile(compose, "blog").write(first))
        .hasMessageContaining("exists already");
    assertThat(compose).hasContent("content");
  }

  private Plan plan(String resolved, String... keptLocal) {
    return Planner.plan(
        new ComposeProject("blog", directory, isStack, yaml(resolved), new Literals(written)),
        new Inventory(
            containers,
            Set.of(),
            elsewhere,
            volumes,
            name -> Optional.ofNullable(images.get(name)).map(PartialResponses::image),
            new Inventory.Swarm(
                new Inventory.Host("id1", "n1"),
                Set.of(),
                1450,
                Set.of(9000L),
                image -> image.startsWith("pulled@"),
                "exclusive"::equals)),
        new Planner.Choices(
            "blog", directory.resolve("blog.stack.yml"), List.of(keptLocal), wantsSpares));
  }

  private Json yaml(String text) {
    return YamlText.parse(text.replace("DIR", directory.toString()));
  }

  private void localVolume(String name) {
    volumes.put(
        name,
        new DockerVolume(name, "local", directory.resolve(name).toString(), Map.of(), Map.of()));
  }

  private void container(String service, String inspected) {
    images.put(ID, Json.object().put("Id", ID));
    containers.add(
        new Container(service, PartialResponses.container(yaml(inspected).put("Image", ID))));
  }

  private Path file(String name, String permissions) throws IOException {
    return Files.setPosixFilePermissions(
        Files.writeString(directory.resolve(name), "content"),
        PosixFilePermissions.fromString(permissions));
  }
}
