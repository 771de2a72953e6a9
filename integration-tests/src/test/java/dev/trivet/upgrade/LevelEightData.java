package dev.trivet.upgrade;

import static dev.trivet.upgrade.VolumeSession.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.backup.BackupRecord;
import dev.trivet.proto.backup.BackupsGrpc;
import dev.trivet.proto.backup.ListHistoryRequest;
import dev.trivet.proto.erasure.ErasureGrpc;
import dev.trivet.proto.erasure.ErasureStatus;
import dev.trivet.proto.erasure.GetErasureRequest;
import dev.trivet.proto.erasure.StartErasureRequest;
import dev.trivet.proto.services.CheckRequest;
import dev.trivet.proto.services.ServerReport;
import dev.trivet.proto.services.ServicesGrpc;
import dev.trivet.proto.services.Swarm;
import dev.trivet.proto.services.SwarmServer;
import dev.trivet.proto.webhooks.SetWebhookRequest;
import dev.trivet.proto.webhooks.WebhookSettings;
import dev.trivet.proto.webhooks.WebhookTarget;
import dev.trivet.proto.webhooks.WebhookType;
import java.util.List;

/**
 * What version 0.5.0 can store beyond {@link LevelSevenData}: a volume with spares, an erasure, a
 * server's report, and a webhook with a private CA. Its backups also hold fragments, an excerpt of
 * the pack with the deleted blob, rows taken over from the first backup, and a {@link SampleStack}.
 * The fixtures hold these values, so they must not change.
 */
final class LevelEightData {
  static final String VOLUME = "spares";

  private static final String WEBHOOK = "private";
  private static final String ORIGIN = "https://127.0.0.1:9";
  private static final long SESSION = 7006;

  /** A backup takes over only ranges of more than about 1,000 rows. */
  private static final int EMPTY_FILES = 1_500;

  /** From data that stays in its row, through fragments of both kinds, to an extent. */
  private static final List<Integer> SIZES = List.of(100, 2_000, 30_000, 200_000);

  private static final String CA =
      """
      -----BEGIN CERTIFICATE-----
      MIIBfjCCASWgAwIBAgIUFDX/27U+ecE0IB7dZ7hjn79qlNAwCgYIKoZIzj0EAwIw
      FDESMBAGA1UEAwwJU2FtcGxlIENBMCAXDTI3MDEwMzE0MjAxM1oYDzIxMjYxMjEw
      MTQyMDEzWjAUMRIwEAYDVQQDDAlTYW1wbGUgQ0EwWTATBgcqhkjOPQIBBggqhkjO
      PQMBBwNCAAS6id8Rcy/QT5VQVJN8p4zM4xRXyMGkvPKzuYR8HQuwqx4Mr//u7vbu
      ARDESvGuR6ktZ1WoerOP1f13CnjY1Qb+o1MwUTAdBgNVHQ4EFgQUGtRnmNDGKOKU
      9XNOePJYr2jfeLwwHwYDVR0jBBgwFoAUGtRnmNDGKOKU9XNOePJYr2jfeLwwDwYD
      VR0TAQH/BAUwAwEB/zAKBggqhkjOPQQDAgNHADBEAiBCtJSNZqr/+5w+qV+KRHS0
      AdZ7URopJnn0IWuGn/6N6QIgLuMyj3fXDU8LueQSc+vi/JiJO/KOa9eswL2u8/G5
      ggQ=
      -----END CERTIFICATE-----
      """;

  private LevelEightData() {}

  static void write(List<String> endpoints) {
    try (TrivetClient root = SampleData.root(endpoints)) {
      var _ =
          root.volumes()
              .create(CreateVolumeRequest.newBuilder().setName(VOLUME).setSpares(true).build());
      try (VolumeSession files = new VolumeSession(root, VOLUME, SESSION)) {
        for (int size : SIZES) {
          String name = "file-" + size;
          files.write(
              files.create(ROOT, name, VolumeSession.FILE), 0, SampleData.content(name, size));
        }
        for (int i = 0; i < EMPTY_FILES; i++) {
          var _ = files.create(ROOT, "empty-" + i, VolumeSession.FILE);
        }
      }
      // No bucket sends it events, so nothing connects to the URL.
      var _ =
          root.webhooks()
              .set(
                  SetWebhookRequest.newBuilder()
                      .setName(WEBHOOK)
                      .setTarget(WebhookTarget.newBuilder().setUrl(ORIGIN + "/events"))
                      .setSettings(
                          WebhookSettings.newBuilder()
                              .setType(WebhookType.EVENTS)
                              .setCaCertificates(CA))
                      .build());
      var _ =
          ServicesGrpc.newBlockingStub(root.channel())
              .report(ServerReport.newBuilder().setServerId("s0").setSwarm(swarm(3)).build());
      var _ =
          ErasureGrpc.newBlockingStub(root.channel())
              .startErasure(StartErasureRequest.getDefaultInstance());
      await("the erasure")
          .atMost(Nodes.LIMIT)
          .until(() -> erasure(root).getPhase() == ErasureStatus.Phase.FINISHED);
    }
  }

  /** Needs level 9. A release of that level also writes mirrors and log indexes to its backups. */
  static void reportEviction(List<String> endpoints) {
    Swarm.Builder swarm = swarm(3).toBuilder();
    swarm.getServersBuilder(2).setEvictedMillis(System.currentTimeMillis());
    try (TrivetClient root = SampleData.root(endpoints)) {
      var _ =
          ServicesGrpc.newBlockingStub(root.channel())
              .report(
                  ServerReport.newBuilder()
                      .setServerId("s0")
                      .setFailoverProblem("a firewall hides server-1")
                      .setSwarm(swarm)
                      .build());
    }
  }

  static void verifyVolume(List<String> endpoints) {
    try (TrivetClient root = SampleData.root(endpoints);
        VolumeSession files = new VolumeSession(root, VOLUME, SESSION)) {
      assertThat(root.volumes().get(VOLUME).getSpares()).isTrue();
      assertThat(files.list(ROOT)).hasSize(SIZES.size() + EMPTY_FILES);
      for (int size : SIZES) {
        String name = "file-" + size;
        assertThat(files.read(ROOT, name)).isEqualTo(SampleData.content(name, size));
      }
    }
  }

  static void verifyWebhook(List<String> endpoints) {
    try (TrivetClient root = SampleData.root(endpoints)) {
      assertThat(root.webhooks().list().getWebhooksList())
          .singleElement()
          .satisfies(webhook -> {
            assertThat(webhook.getName()).isEqualTo(WEBHOOK);
            assertThat(webhook.getOrigin()).isEqualTo(ORIGIN);
            assertThat(webhook.getSettings().getCaCertificates()).isEqualToIgnoringNewLines(CA);
          });
    }
  }

  /** Checks what belongs to the cluster itself, and so is in no backup. */
  static void verifyRecords(List<String> endpoints) {
    try (TrivetClient root = SampleData.root(endpoints)) {
      assertThat(erasure(root).getLast().getNumber()).isOne();
      assertThat(
              BackupsGrpc.newBlockingStub(root.channel())
                  .listHistory(ListHistoryRequest.getDefaultInstance())
                  .getBackupsList())
          .map(BackupRecord::getSite)
          .containsExactly(BackupRecord.Site.ELSEWHERE, BackupRecord.Site.ELSEWHERE);
      // The report itself has expired.
      assertThat(
              ServicesGrpc.newBlockingStub(root.channel())
                  .check(CheckRequest.newBuilder().setSwarm(swarm(1)).build())
                  .getAreManagersAlerting())
          .as("the cluster remembers that the swarm had three managers")
          .isTrue();
    }
  }

  private static ErasureStatus erasure(TrivetClient root) {
    return ErasureGrpc.newBlockingStub(root.channel())
        .getErasure(GetErasureRequest.getDefaultInstance());
  }

  private static Swarm swarm(int managers) {
    Swarm.Builder swarm = Swarm.newBuilder().setId("sample");
    for (int i = 0; i < managers; i++) {
      swarm.addServers(
          SwarmServer.newBuilder()
              .setId("s" + i)
              .setHostname("server-" + i)
              .setIsManager(true)
              .setIsUsable(true)
              .setMember(i == 0 ? Fixture.NODE : ""));
    }
    return swarm.build();
  }
}
