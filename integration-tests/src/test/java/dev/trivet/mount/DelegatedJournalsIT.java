package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.Volumes;
import dev.trivet.local.CommandRun;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.log.Sharing;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two owners of one volume, whose last fsyncs are only in their replicated journals. */
@Tag("system")
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class DelegatedJournalsIT {
  private static final String VOLUME = "site";
  private static final int PAGE = 512;

  /** An open file to which pages are appended and fsynced. */
  private static final class Log {
    final SharingMount mount;
    final String name;
    final long inode;
    final ByteArrayOutputStream content = new ByteArrayOutputStream();

    Log(SharingMount mount, String name) {
      this.mount = mount;
      this.name = name;
      await().until(() -> !mount.shared.isAlone());
      this.inode = mount.create(name, true);
    }

    /** Returns whether several fsyncs have returned without a commit. */
    boolean append() {
      byte[] page = new byte[PAGE];
      new SplittableRandom(inode + content.size()).nextBytes(page);
      mount.write(inode, content.size(), page);
      mount.run(files -> files.sync(inode));
      content.writeBytes(page);
      return mount.shared.uncommittedBytes() >= 3 * PAGE;
    }
  }

  @Test
  void theFsyncsOfAllOwnersOutlastCleaningAndReachEveryCopy(@TempDir Path repository)
      throws IOException {
    try (InProcessNode node = new InProcessNode()) {
      Volumes volumes = node.client().volumes();
      var _ =
          volumes.create(
              CreateVolumeRequest.newBuilder()
                  .setName(VOLUME)
                  .setShared(true)
                  .setSharing(Sharing.SHARING_DELEGATED)
                  .build());
      try (SharingMount a = new SharingMount(node, VOLUME);
          SharingMount b = new SharingMount(node, VOLUME)) {
        List<Log> logs = List.of(new Log(a, "a"), new Log(b, "b"));

        appendToJournals(logs);
        assertStored(node, VOLUME, logs);

        appendToJournals(logs);
        var _ = volumes.snapshots().create("one", List.of(VOLUME));
        assertStored(node, VOLUME + "@one", logs);

        await()
            .pollInSameThread()
            .pollInterval(Duration.ofMillis(1))
            .until(() -> {
              appendToJournals(logs);
              node.clean();
              return node.cleanerCommands() >= 3;
            });
        logs.forEach(log -> assertContent(log.mount, List.of(log)));

        appendToJournals(logs);
        backup(node, repository, "create", "--no-encryption");
        backup(node, repository, "restore", "--volume", VOLUME, "--as", "copy");
        try (SharingMount copy = new SharingMount(node, "copy")) {
          assertContent(copy, logs);
        }

        appendToJournals(logs);
        a.expire();
        assertContent(b, logs);
      }
    }
  }

  private static void backup(InProcessNode node, Path repository, String... arguments) {
    List<String> words = new ArrayList<>(List.of("backup"));
    words.addAll(List.of(arguments));
    words.addAll(
        List.of("--repo", repository.toString(), "--endpoints", node.endpoints().getFirst()));
    CommandRun run = CommandRun.of(words.toArray(String[]::new));
    assertThat(run.code()).as(run.err()).isZero();
  }

  private static void assertContent(SharingMount reader, List<Log> logs) {
    logs.forEach(log -> assertThat(reader.content(log.name)).isEqualTo(log.content.toByteArray()));
  }

  private static void appendToJournals(List<Log> logs) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> logs.stream().filter(Log::append).count() == logs.size());
  }

  private static void assertStored(InProcessNode node, String volume, List<Log> logs) {
    for (Log log : logs.reversed()) {
      GetAttributesRequest request =
          GetAttributesRequest.newBuilder().setVolume(volume).setInode(log.inode).build();
      assertThat(
              VolumesGrpc.newBlockingStub(node.client().channel())
                  .getAttributes(request)
                  .getAttributes()
                  .getSizeBytes())
          .isEqualTo(log.content.size());
    }
  }
}
