package dev.trivet.console;

import static dev.trivet.console.ConsoleUser.eventually;
import static dev.trivet.console.FakeSwarm.bind;
import static dev.trivet.console.FakeSwarm.volume;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.backup.BackupTransfer;
import dev.trivet.backup.NotedProgress;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.session.SessionGrant;
import dev.trivet.docker.http.Json;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.services.ServicesGrpc;
import dev.trivet.proto.services.StackDrill;
import dev.trivet.state.cluster.FeatureLevel;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** What the console shows of a swarm, and what it offers for the volumes of containers. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ConsoleServicesIT {
  private SecureCluster cluster;
  private Browser browser;
  private FakeSwarm swarm;
  private TrivetClient root;
  private ConsoleUser user;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    cluster = new SecureCluster(directory, 3);
    swarm = new FakeSwarm(directory.resolve("docker.sock"));
    browser = Browser.start(directory);
    root = cluster.enableAuthentication();
    eventually().until(() -> root.cluster().status().getFeatureLevel() == FeatureLevel.HIGHEST);
    user = new ConsoleUser(browser, "https://" + cluster.endpoint());
    user.logIn("root", SecureCluster.PASSWORD);
  }

  @AfterAll
  void stop() throws Exception {
    try (SecureCluster _ = cluster;
        FakeSwarm _ = swarm;
        TrivetClient _ = root) {
      if (browser != null) {
        browser.close();
      }
    }
  }

  @AfterEach
  void noScriptFailed() {
    assertThat(user.browserErrors()).isEmpty();
  }

  @Test
  @Order(1)
  void withoutReportsThePageSaysWhatTheyNeed() throws Exception {
    user.click("Services");

    user.sees("No swarm has reported", "volume-driver");
    user.checksLayout("services-none");
  }

  @Test
  @Order(2)
  void eachServiceHasItsAnswerAndTheVerdictLeadsThere() throws Exception {
    List.of("shop_db", "blog_data").forEach(name -> root.volumes().create(name, 0, false));
    swarm.deploy("shop_db", volume("shop_db", "trivet"));
    swarm.deploy("shop_web", bind("/srv/<img src=x>/uploads") + "," + volume("shop_cache", ""));
    swarm.deployEarlier("blog_app", volume("blog_data", ""));
    swarm.setVolumes(2, "{Name: blog_data}");
    swarm.deployEarlier("portainer", volume("portainer_data", ""));
    swarm.deploy("proxy", bind("/var/run/docker.sock")).put("Mode", Json.parse("{Global: {}}"));
    swarm.deploy("metrics", bind("/srv")).child("Labels").put("dev.trivet.local", "true");
    swarm.report(root);

    user.open("");
    user.sees("Service blog_app may not survive its server");
    user.checksLayout("overview-services");
    user.click("See the services");
    seesStates("At risk", "At risk", "At risk", "Survives", "Local", "Global");
    user.sees(
        "A local volume on host2 has the name of its Trivet volume blog_data",
        "It can write to /srv/<img src=x>/uploads on its server.",
        "It raises no alert");
    user.checksLayout("services");

    user.fill("Filter", "blog_data");
    seesStates("At risk");
    swarm.setVolumes(2, "");
    swarm.report(root);
    seesStates("Survives");

    showsSpares();

    user.fill("Filter", "shop_db");
    swarm.node(1).at("Spec").put("Role", "worker");
    swarm.report(root);
    user.sees("The swarm has only 2 managers", "docker node promote SERVER");
    user.checksLayout("services-managers");
  }

  private void showsSpares() throws Exception {
    var _ =
        root.volumes()
            .create(CreateVolumeRequest.newBuilder().setName("wiki_data").setSpares(true).build());
    Json spec = swarm.deploy("wiki_db", volume("wiki_data", "trivet"));
    spec.child("Mode", "Replicated").put("Replicas", 3);
    spec.child("TaskTemplate", "Placement").put("MaxReplicas", 1);
    swarm.report(root);
    user.fill("Filter", "wiki");
    user.sees("No server has its volumes. No spare is ready.");

    var _ =
        SessionGrant.open(
            root.channel(),
            SessionGrant.request("wiki_data", "host1, volume plugin", Duration.ofMinutes(5))
                .build(),
            Duration.ofMinutes(1),
            System::nanoTime);
    for (int server : List.of(2, 3)) {
      var _ =
          ServicesGrpc.newBlockingStub(root.channel())
              .report(swarm.survey(server).toBuilder().addAwaitedVolumes("wiki_data").build());
    }
    user.sees("Runs on host1. Spares are ready on host2, host3.");
    user.checksLayout("services-spares");
  }

  @Test
  @Order(3)
  void rootGivesAVolumeToTheDriverAndGetsItsLinesForAStack() throws Exception {
    SecureConsole.addUser(root, "volumes");
    user.click("shop_db");
    user.click("Owner");
    user.fill("Owner", "nobody");
    user.click("Save");
    user.sees("not found");
    user.fill("Owner", " volumes ");
    user.submit("Save");
    assertThat(root.volumes().get("shop_db").getOwner()).isEqualTo("volumes");

    user.click("Use in a stack");
    assertThat(user.valueOf("Lines")).contains("{driver: trivet, name: \"shop_db\"}");
    user.checksLayout("volume-stack");
    user.submit("Done");

    root.volumes().create("long".repeat(50), 0, false);
    user.open("volumes");
    user.sees("longlong");
    user.checksLayout("volumes-long-name");
    assertThat(
            browser
                .driver()
                .executeScript(
                    "return [...document.querySelectorAll('td .name')]"
                        + ".find((e) => e.innerText === 'volumes').getClientRects().length"))
        .isEqualTo(1L);
  }

  @Test
  @Order(4)
  void theAuditLogIsInWordsAndFitsAPhone() throws Exception {
    user.click("Audit log");

    user.sees("Create volume", "Add user", "Turn authentication on", "Volumes/UpdateVolume");
    user.checksLayout("audit");
  }

  @Test
  @Order(5)
  void aVolumeShowsItsLastBackupAndTheCommandsThatChangeIt(@TempDir Path repository)
      throws Exception {
    var _ =
        BackupTransfer.run(
            root, new DirectoryStorage(repository), new NotedProgress().options(null));
    root.volumes().create("later", 0, false);

    user.open("volume?name=later");
    eventually().until(() -> lastBackup().equals("None"));
    user.open("volume?name=shop_db");
    eventually().until(() -> lastBackup().matches(".*(now|ago)"));
    user.checksLayout("volume-backup");

    user.click("Browse files");
    user.click("Change files…");
    assertThat(user.valueOf("Upload")).isEqualTo("trivet volume files cp -r FILE shop_db:/");
    user.checksLayout("files-commands");
    user.submit("Done");

    user.click("Backups and scrub");
    user.click("Back up now…");
    assertThat(user.valueOf("On a manager")).isEqualTo("trivet swarm backup --now");
    user.checksLayout("backup-now");
    user.submit("Done");
  }

  private String lastBackup() {
    return user.texts(".facts > div").stream()
        .filter(fact -> fact.startsWith("Last backup"))
        .map(fact -> fact.substring("Last backup".length()).strip())
        .findFirst()
        .orElse("");
  }

  @Test
  @Order(6)
  void anImageIsPreviewedAndMarkupStaysText() throws Exception {
    ByteArrayOutputStream png = new ByteArrayOutputStream();
    ImageIO.write(new BufferedImage(900, 300, BufferedImage.TYPE_INT_RGB), "png", png);
    root.blobs().createBucket("site");
    root.blobs().put("site", "logo.png", () -> new ByteArrayInputStream(png.toByteArray()));
    root.blobs()
        .put(
            "site",
            "notes.txt",
            () -> new ByteArrayInputStream("<img src=x>\nsecond line".getBytes(UTF_8)));

    user.open("object?name=site&key=logo.png");
    user.click("Preview");
    String width = "return document.querySelector('img.preview')?.naturalWidth";
    eventually().until(() -> Long.valueOf(900).equals(browser.driver().executeScript(width)));
    user.checksLayout("preview-image");
    user.submit("Done");

    user.open("object?name=site&key=notes.txt");
    user.click("Preview");
    user.sees("<img src=x>", "second line");
    user.checksLayout("preview-text");
    user.submit("Done");
  }

  @Test
  @Order(7)
  void aNodeThatIsDownShowsItsServerItsVolumesAndItsReplacement() throws Exception {
    var _ =
        VolumesGrpc.newBlockingStub(root.channel())
            .openSession(
                OpenSessionRequest.newBuilder()
                    .setVolume("shop_db")
                    .setHolder("host3, volume plugin")
                    .setTtlMillis(Duration.ofHours(1).toMillis())
                    .build());
    cluster.stop("n3");

    user.open("");

    user.sees(
        "Its server is host3. Still mounted there: shop_db.", "trivet swarm replace-server n3");
    user.checksLayout("overview-node-down");
  }

  @Test
  @Order(8)
  void otherUsersSeeNoServices() {
    user.logIn("volumes", SecureCluster.PASSWORD);
    assertThat(user.texts("aside a")).doesNotContain("Services");

    user.open("services");

    user.sees("You do not have permission");
  }

  @Test
  @Order(99)
  void eachStacksLastDrillIsShownWithItsCause() throws Exception {
    swarm.deploy("drilled_db", volume("shop_db", "trivet"));
    swarm.report(root);
    var services = ServicesGrpc.newBlockingStub(root.channel());
    StackDrill.Builder drill = StackDrill.newBuilder().setStack("drilled").setRestoreMillis(41_500);

    var _ = services.reportDrill(drill.setFailure("<b>db</b> has failed").build());
    user.open("");
    user.click("Services");
    user.sees("failed its drill", "<b>db</b> has failed");

    var _ = services.reportDrill(drill.clearFailure().build());
    user.sees("passed its drill", "The restore took 42 s.");
  }

  private void seesStates(String... states) {
    eventually()
        .untilAsserted(() -> assertThat(user.texts(".services .badge")).containsExactly(states));
  }
}
