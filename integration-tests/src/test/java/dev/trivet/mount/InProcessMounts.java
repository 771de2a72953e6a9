package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.ErrorCode;
import dev.trivet.files.MountState;
import dev.trivet.files.content.OpenFile;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.UpdateVolume;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/** A node in this process, and for each test a volume with durability fsync and a mount of it. */
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class InProcessMounts {
  static final int MIB = 1 << 20;
  static final Duration EVENTUALLY = Duration.ofMinutes(1);
  static InProcessNode node;

  String volume;
  TestMount mount;

  @BeforeAll
  static void startNode() throws IOException {
    node = new InProcessNode();
  }

  @AfterAll
  static void stopNode() throws IOException {
    node.close();
  }

  @BeforeEach
  void mountVolume() {
    volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    mount = new TestMount(node, volume);
  }

  @AfterEach
  void unmountVolume() {
    mount.close();
  }

  /** Afterwards the mount shows only what was committed. */
  void crashAndMountAgain() {
    crashAndMountAgain(TestMount.settings(32 * MIB, TestMount.NEVER));
  }

  void crashAndMountAgain(MountState.Settings settings) {
    mount.crash();
    mount.close();
    mount = new TestMount(node, volume, settings, new FaultyChannel(node.client().channel()));
  }

  void update(UpdateVolume.Builder change) {
    var _ = node.client().volumes().update(change.setName(volume).build());
  }

  /** Creates, writes and closes a file in the root directory. */
  void put(String name, byte[] content) {
    OpenFile file = mount.create(name);
    mount.write(file, 0, content);
    mount.close(file);
  }

  /** Makes all calls of a method fail; null ends that. */
  void reject(String method, @Nullable ErrorCode code) {
    mount.channel.rejection = name -> name.equals(method) ? code : null;
  }

  /** Makes calls of a method block until the returned future is completed. */
  CompletableFuture<Void> hold(String method) {
    CompletableFuture<Void> release = new CompletableFuture<>();
    mount.channel.rejection =
        name -> {
          if (name.equals(method)) {
            release.join();
          }
          return null;
        };
    return release;
  }

  int calls(String method) {
    return Collections.frequency(mount.channel.calls(), method);
  }

  static byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    new SplittableRandom(count).nextBytes(bytes);
    return bytes;
  }

  static CompletableFuture<Void> inBackground(Runnable task) {
    return CompletableFuture.runAsync(task, Thread::startVirtualThread);
  }

  static void assertFails(ErrorCode code, Runnable call) {
    assertThatThrownBy(call::run).matches(e -> MountedVolumes.isRefusal(e, code), code.name());
  }

  static void assertFails(int errno, Runnable call) {
    assertThatThrownBy(call::run).hasMessage("errno " + errno);
  }
}
