package dev.trivet.mount;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.volumes.MountStates;
import dev.trivet.errors.ErrorCode;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.Python;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.VolumesGrpc;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a mount promises when it, a node or its cluster is lost, or its users do not let go. */
@Tag("long")
final class LostMountIT extends MountedVolumes {
  @Test
  void whatFsyncConfirmedIsThereWhenTheMountIsKilled() throws Exception {
    byte[] content = "confirmed".repeat(100_000).getBytes(StandardCharsets.US_ASCII);
    Path file = directory.resolve("file");
    Process process = mountInAnotherProcess();
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      int _ = channel.write(ByteBuffer.wrap(content));
      channel.force(true);
      process.destroyForcibly().waitFor();
      assertThat(Mounts.detach(directory)).isZero();
    } catch (IOException _) {
      // Closing says that the mount is gone.
    } finally {
      process.destroyForcibly();
    }

    try (VolumeMount _ = mountWhenFree(directory)) {
      assertThat(Files.readAllBytes(file)).isEqualTo(content);
    }
  }

  @Test
  void aMountWhoseProcessWasKilledIsNotInTheWayOfTheNextOne() throws Exception {
    Process killed = mountInAnotherProcess();
    Files.writeString(directory.resolve("file"), "kept", CREATE, WRITE, SYNC);
    killed.destroyForcibly().waitFor();

    Process next = mountInAnotherProcess();
    try {
      assertThat(directory.resolve("file")).hasContent("kept");
    } finally {
      next.destroy();
      next.waitFor();
    }
  }

  @Test
  void aMountThatIsToldToEndStoresWhatWasWrittenAndFreesTheVolume() throws Exception {
    Process process = mountInAnotherProcess();
    try {
      Path file = directory.resolve("file");
      FileChannel channel =
          FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
      int _ = channel.write(ByteBuffer.wrap(new byte[] {42}));

      process.destroy();

      assertThat(process.waitFor()).isZero();
      assertThatThrownBy(channel::close).isInstanceOf(IOException.class);
      try (VolumeMount _ = mount()) {
        assertThat(Files.readAllBytes(file)).containsExactly(42);
      }
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void aLeaderThatIsKilledShowsAsAPauseAndFailsNothing() throws Exception {
    try (VolumeMount _ = mount()) {
      AtomicBoolean isDone = new AtomicBoolean();
      AtomicInteger written = new AtomicInteger();
      CompletableFuture<Void> writer =
          CompletableFuture.runAsync(() -> {
            while (!isDone.get()) {
              int number = written.get();
              writeDurably(directory.resolve("f" + number), "content " + number);
              written.incrementAndGet();
            }
          });
      await().until(() -> written.get() > 5 || writer.isDone());
      NodeProcess leader = leader();
      leader.kill();
      int before = written.get();
      await()
          .atMost(60, TimeUnit.SECONDS)
          .until(() -> written.get() > before + 5 || writer.isDone());

      isDone.set(true);
      writer.get();

      for (int number = 0; number < written.get(); number++) {
        assertThat(read(directory.resolve("f" + number))).isEqualTo("content " + number);
      }
      cluster.start(leader);
      cluster.awaitReady(READY);
    }
  }

  @Test
  void aMountThatStoodStillWhileAnotherTookTheVolumeWritesNothingMore() throws Exception {
    Path file = directory.resolve("file");
    Path elsewhere = Files.createDirectory(folder.resolve("elsewhere"));
    Process stopped = mountInAnotherProcess();
    try (Shell shell = new Shell()) {
      FileChannel channel =
          FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
      int _ = channel.write(ByteBuffer.wrap("kept".getBytes(StandardCharsets.US_ASCII)));
      channel.force(true);
      int _ = channel.write(ByteBuffer.wrap("late".getBytes(StandardCharsets.US_ASCII)));
      shell.run("kill -STOP " + stopped.pid());
      try (VolumeMount _ = mountWhenFree(elsewhere)) {
        shell.run("kill -CONT " + stopped.pid());

        assertThatThrownBy(() -> channel.force(true)).hasMessageContaining("Input/output error");
        assertThatThrownBy(() -> Files.readString(file)).hasMessageContaining("Input/output error");
        assertThat(elsewhere.resolve("file")).hasContent("kept");
      } finally {
        shell.run("kill -CONT " + stopped.pid());
        stopped.destroyForcibly().waitFor();
        assertThatThrownBy(channel::close).isInstanceOf(IOException.class);
      }
    }
  }

  @Test
  void aMountThatIsPausedBeyondItsLeaseGoesOnIfNothingNeededItsVolume() throws Exception {
    Path file = directory.resolve("file");
    Process paused = mountInAnotherProcess();
    try (Shell shell = new Shell();
        FileChannel channel = FileChannel.open(file, CREATE, WRITE)) {
      // So many fsyncs open a journal, which the clone must close without the mount.
      for (int i = 0; i < 50; i++) {
        int _ = channel.write(ByteBuffer.allocate(1));
        channel.force(true);
      }
      shell.run("kill -STOP " + paused.pid());
      try {
        await().until(() -> MountStates.isAnyLapsed(client.volumes().get(volume)));
        CreateVolumeRequest clone =
            CreateVolumeRequest.newBuilder().setName(volume + "-clone").setFrom(volume).build();
        assertThat(client.volumes().create(clone).getUsedBytes()).isEqualTo(50);
        assertThat(MountStates.holders(client.volumes().get(volume)))
            .singleElement()
            .asString()
            .contains("(lapsed at ");
      } finally {
        shell.run("kill -CONT " + paused.pid());
      }

      int _ = channel.write(ByteBuffer.allocate(1));
      channel.force(true);

      assertThat(MountStates.isAnyLapsed(client.volumes().get(volume))).isFalse();
      await().until(() -> client.volumes().get(volume).getUsedBytes() == 51);
    } finally {
      paused.destroy();
      paused.waitFor();
    }
  }

  @Test
  void aMountEndsThoughAContainerThatHasACopyOfItGoesOn() throws Exception {
    VolumeMount mount = mount();
    copyToContainer();
    Files.writeString(directory.resolve("file"), "written");

    mount.close();

    try (VolumeMount _ = mount()) {
      assertThat(directory.resolve("file")).hasContent("written");
    }
  }

  @Test
  void aFencedMountEndsThoughAContainerThatUsesItGoesOn() throws Exception {
    VolumeMount mount = VolumeMount.open(client, volume, directory, "test", SHORT_LIFE);
    copyToContainer();
    var _ =
        VolumesGrpc.newBlockingStub(client.channel())
            .closeSession(
                CloseSessionRequest.newBuilder().setSessionId(mount.local().sessionId()).build());
    await().atMost(30, TimeUnit.SECONDS).until(mount::isFenced);

    mount.close();

    try (VolumeMount again = mount()) {
      assertThat(again.isFenced()).isFalse();
    }
  }

  @Test
  void aClusterThatIsAwayForLongerThanASessionShowsAsAPauseAndFailsNothing() throws Exception {
    try (VolumeMount mount = VolumeMount.open(client, volume, directory, "test", SHORT_LIFE);
        Shell shell = new Shell()) {
      Path file = directory.resolve("file");
      Files.writeString(file, "before", CREATE, WRITE, SYNC);
      for (NodeProcess node : cluster.nodes()) {
        node.kill();
      }
      CompletableFuture<Void> write =
          CompletableFuture.runAsync(() -> shell.run("printf meanwhile >" + directory + "/other"));
      await().atMost(30, TimeUnit.SECONDS).until(() -> !mount.local().isCertain());
      cluster.startAll();

      write.get();

      assertThat(mount.isFenced()).isFalse();
      assertThat(file).hasContent("before");
      assertThat(directory.resolve("other")).hasContent("meanwhile");
    }
  }

  @Test
  void killedProcessesEndWhileTheClusterIsUnreachableAndTheirWritesAreKept() throws Exception {
    try (VolumeMount mount = VolumeMount.open(client, volume, directory, "test", SHORT_LIFE);
        Shell shell = new Shell()) {
      // More files with unstored bytes than the mount has requests.
      String script = Python.file("python/lost_mount/unstored_files.py");
      Process user = new ProcessBuilder(Python.command(script, directory)).start();
      List<String> pids = cluster.nodes().stream().map(node -> "" + node.pid()).toList();
      try (BufferedReader said = user.inputReader()) {
        assertThat(said.readLine()).isEqualTo("written");
        shell.run("kill -STOP " + String.join(" ", pids));
        await().atMost(30, TimeUnit.SECONDS).until(() -> !mount.local().isCertain());
        user.getOutputStream().write('\n');
        user.getOutputStream().flush();
        assertThat(said.readLine()).isEqualTo("blocking");

        shell.run("kill -KILL " + user.pid());

        await().atMost(45, TimeUnit.SECONDS).until(() -> !user.isAlive());
      } finally {
        shell.run("kill -CONT " + String.join(" ", pids));
        user.destroyForcibly();
      }
      cluster.awaitReady(READY);
      await()
          .atMost(60, TimeUnit.SECONDS)
          .ignoreExceptions()
          .until(() -> client.volumes().get(volume).getUsedBytes() == 80);
      assertThat(mount.isFenced()).isFalse();
    }
  }

  private static void writeDurably(Path file, String text) {
    try {
      Files.writeString(file, text, CREATE, WRITE, SYNC);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** As the engine does it for a container, whose copy no unmount of ours takes away. */
  private void copyToContainer() throws IOException {
    Path container = Files.createDirectory(folder.resolve("container-" + volume));
    try (Shell shell = new Shell()) {
      shell.run("mount --bind " + directory + " " + container);
    }
  }

  private Process mountInAnotherProcess() throws IOException {
    List<String> command = new ArrayList<>(cluster.java());
    command.addAll(List.of("mount", volume, directory.toString()));
    command.addAll(List.of("--endpoints", String.join(",", cluster.endpoints())));
    Process process =
        new ProcessBuilder(command).redirectError(folder.resolve("mount.log").toFile()).start();
    try (BufferedReader said = process.inputReader()) {
      assertThat(said.readLine()).isEqualTo("mounted " + volume + " at " + directory);
    }
    return process;
  }

  private VolumeMount mountWhenFree(Path at) {
    AtomicReference<VolumeMount> mounted = new AtomicReference<>();
    await()
        .atMost(60, TimeUnit.SECONDS)
        .ignoreExceptionsMatching(e -> isRefusal(e, ErrorCode.VOLUME_IN_USE))
        .until(() -> {
          mounted.set(mount(at));
          return true;
        });
    return mounted.get();
  }

  private static NodeProcess leader() {
    String name = client.cluster().status().getLeader();
    return cluster.nodes().stream()
        .filter(node -> node.name().equals(name))
        .findFirst()
        .orElseThrow();
  }
}
