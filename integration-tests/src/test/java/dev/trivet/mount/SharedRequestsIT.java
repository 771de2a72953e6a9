package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.files.SetAttributes;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which requests and acknowledgements a change of a shared volume needs. */
@Timeout(value = 2, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class SharedRequestsIT {
  private static InProcessNode node;

  private String volume;
  private SharingMount reader;
  private SharingMount writer;
  private final CompletableFuture<@Nullable ErrorCode> resumed = new CompletableFuture<>();

  @BeforeAll
  static void startNode() throws Exception {
    node = new InProcessNode();
  }

  @AfterAll
  static void stopNode() throws Exception {
    node.close();
  }

  @BeforeEach
  void mount() {
    volume = node.newSharedVolume(0);
    reader = new SharingMount(node, volume);
    writer = new SharingMount(node, volume);
  }

  @AfterEach
  void unmount() {
    resumed.complete(null);
    writer.close();
    reader.close();
  }

  @Test
  void aWriterDoesNotWaitForAcknowledgementsToReachTheLog() {
    writer.put("file", new byte[1]);
    assertThat(reader.content("file")).hasSize(1);
    pauseReader("UpdateMount", "RenewSession");
    writer.put("file", new byte[2]);
    assertThat(reader.content("file")).hasSize(2);
    assertThat(node.isAcknowledged(volume)).isFalse();
    resumed.complete(null);
    await().until(() -> node.isAcknowledged(volume));
  }

  @Test
  void aNewFileNeedsNoLookupAndItsAttributesAreCommittedWithItsData() {
    writer.enterNew("tree");
    writer.channel.forgetCalls();
    // The write-back timer may split any one file.
    await()
        .until(() -> {
          int before = writer.channel.mutations().size();
          long file = writer.create("file-" + before, false);
          writer.write(file, 0, new byte[1]);
          SetAttributes.Builder change = SetAttributes.newBuilder().setInode(file);
          writer.run(files -> files.setAttributes(change.clone().setModifyTimeNanos(7).build()));
          writer.run(files -> files.setAttributes(change.clone().setUid(8).build()));
          writer.close(file);
          return writer.channel.mutations().size() == before + 2;
        });
    assertThat(writer.channel.calls()).doesNotContain("ReadShared");
    reader.directory = writer.directory;
    Attributes seen = Objects.requireNonNull(reader.lookup("file-0"));
    assertThat(seen.getModifyTimeNanos()).isEqualTo(7);
    assertThat(seen.getUid()).isEqualTo(8);
  }

  @Test
  void theAttributesOfANewFileThatStaysOpenReachTheOtherMounts() {
    long file = writer.create("file", true);
    writer.run(
        files -> files.setAttributes(SetAttributes.newBuilder().setInode(file).setUid(8).build()));
    await().until(() -> reader.call(files -> files.attributes(file)).getUid() == 8);
    await().until(writer.shared::isCommitted);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lookup", "list", "rename"})
  void changesInANewDirectoryWaitForAnotherMountOnlyOnceItHasSeenIt(String call) {
    writer.enterNew("tree");
    pauseReader("UpdateMount", "FollowChanges", "Acknowledge");
    writer.put("first", new byte[1]);
    switch (call) {
      case "lookup" -> assertThat(reader.lookup("tree")).isNotNull();
      case "list" -> assertThat(reader.list()).containsExactly("tree");
      default -> {
        // Sent directly, because a mount looks the name up first.
        Rename.Builder rename =
            Rename.newBuilder().setOldParent(SharingMount.ROOT).setOldName(TestMount.name("tree"));
        rename.setNewParent(SharingMount.ROOT).setNewName(TestMount.name("moved"));
        var _ =
            reader
                .session
                .calls()
                .mutate(
                    MutateRequest.newBuilder()
                        .addOperations(Operation.newBuilder().setRename(rename)));
      }
    }
    CompletableFuture<Void> put =
        InProcessMounts.inBackground(() -> writer.put("second", new byte[1]));
    assertThatThrownBy(() -> put.get(1, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
    resumed.complete(null);
    put.join();
    reader.directory = writer.directory;
    assertThat(reader.list()).containsExactly("first", "second");
  }

  private void pauseReader(String... methods) {
    reader.channel.rejection = method -> List.of(methods).contains(method) ? resumed.join() : null;
  }
}
