package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.UpdateVolume;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a mount promises to the programs that use it. */
final class MountedVolumeIT extends MountedVolumes {
  @Test
  void everyProgramOfFileCallsLeavesWhatItWroteForTheNextMount() throws IOException {
    for (long seed = 1; seed <= 3; seed++) {
      Path place = directory.resolve("p" + seed);
      try (FileProgram program = new FileProgram(place, seed)) {
        try (VolumeMount _ = mount()) {
          Files.createDirectory(place);
          program.run(150);
          program.compareAll();
          program.closeFiles();
        }
        try (VolumeMount _ = mount()) {
          program.compareAll();
        }
      }
    }
  }

  @Test
  void whatALongRunningProgramWritesIsStoredWithoutItsDoing() throws IOException {
    try (VolumeMount _ = mount();
        FileChannel log =
            FileChannel.open(
                directory.resolve("log"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      int _ = log.write(ByteBuffer.wrap(new byte[1000]));

      await().atMost(60, TimeUnit.SECONDS).until(() -> storedBytes() == 1000);
    }
  }

  @Test
  void aFileIsStoredBeforeItReplacesAnother() throws IOException {
    var _ =
        client
            .volumes()
            .update(
                UpdateVolume.newBuilder()
                    .setName(volume)
                    .setDurability(Durability.DURABILITY_CLOSE)
                    .build());
    Path file = directory.resolve("file");
    Path next = directory.resolve("next");
    try (VolumeMount _ = mount()) {
      Files.writeString(file, "old");
      try (FileChannel channel =
          FileChannel.open(next, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        int _ = channel.write(ByteBuffer.wrap(new byte[1000]));

        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);

        // The replaced file counts until the kernel has forgotten it.
        assertThat(storedBytes()).isIn(1000L, 1003L);
      }
    }
  }

  @Test
  void aListingDoesNotBringBackANameThatIsGoneMeanwhile() throws IOException {
    Path last = directory.resolve("z");
    try (VolumeMount _ = mount()) {
      for (int i = 0; i < 400; i++) {
        Files.createFile(directory.resolve("f" + i));
      }
      try (FileChannel _ =
              FileChannel.open(last, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
          DirectoryStream<Path> listing = Files.newDirectoryStream(directory)) {
        Iterator<Path> names = listing.iterator();
        assertThat(names.next()).exists();

        Files.move(last, directory.resolve("z1"));
        // Who looks at each file, as ls -l does, has the kernel ask for attributes with the names.
        names.forEachRemaining(Files::exists);

        assertThat(last).doesNotExist();
      }
    }
  }

  @Test
  void aFileIsMadeLongerWithoutAByteForEachOfItsBlocks() throws Exception {
    try (VolumeMount _ = mount()) {
      assertThat(shell("fallocate -l 1000000 f && test $(stat -c %s f) = 1000000")).isZero();
      assertThat(storedBytes()).isEqualTo(1_000_000);
    }
  }

  @Test
  void timesOutsideTheStoredRangeAreClamped() throws Exception {
    try (VolumeMount _ = mount()) {
      assertThat(shell("touch -d 2300-01-01 f; stat -c %y f | grep ^2262")).isZero();
      assertThat(shell("touch -d 1601-01-01 f; stat -c %x f | grep ^1677")).isZero();
    }
  }

  @Test
  void aRemovedDirectoryIsStillKnownToWhoIsInIt() throws Exception {
    try (VolumeMount _ = mount()) {
      assertThat(shell("mkdir d && cd d && rmdir ../d && test $(stat --cached=never -c %h .) = 0"))
          .isZero();
    }
  }

  @Test
  void bytesThatCouldNotBeStoredAreNotShownLater() throws IOException {
    try (VolumeMount _ = mountWithQuota(20_000)) {
      Path file = directory.resolve("file");
      try (FileChannel last =
          FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        int _ = last.write(ByteBuffer.wrap(new byte[] {1}), 49_999);
      }
      byte[] bytes = "lost!".repeat(10_000).getBytes(StandardCharsets.US_ASCII);
      try (FileChannel all = FileChannel.open(file, StandardOpenOption.WRITE)) {
        assertThatThrownBy(() -> all.write(ByteBuffer.wrap(bytes)))
            .hasMessageContaining("No space");
        assertThat(read(file)).doesNotContain("lost");

        int accepted = all.write(ByteBuffer.wrap(bytes), 50_000);
        assertThat(accepted).isEqualTo(20_000 - 2 * 512 - 1);
        assertThat(read(file)).hasSize(50_000 + accepted);
      }
    }
  }

  @Test
  void everyAppendToAFullVolumeIsStoredOrFails() throws Exception {
    try (VolumeMount _ = mountWithQuota(10_000)) {
      String script =
          "n=0; for i in $(seq 30); do if printf '%0999d\\n' 0 >>log; then n=$((n+1)); fi; done;"
              + " test $n = 8; test $(wc -l <log) = 8";

      assertThat(shell(script)).isZero();
      assertThat(directory.resolve("log")).hasSize(10_000 - 2 * 512);
    }
  }

  @Test
  void acceptedBytesKeepTheirRoomAndCanBeOverwrittenOnAFullVolume() throws Exception {
    try (VolumeMount _ = mountWithQuota(10_000);
        FileChannel sparse =
            FileChannel.open(
                directory.resolve("f"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      assertThat(sparse.write(ByteBuffer.allocate(8976), 4096)).isEqualTo(8976);

      assertThatThrownBy(() -> Files.createDirectory(directory.resolve("d")))
          .hasMessageContaining("No space");
      assertThatThrownBy(() -> sparse.write(ByteBuffer.allocate(1), 0))
          .hasMessageContaining("No space");
      assertThat(sparse.write(ByteBuffer.allocate(4096), 4096)).isEqualTo(4096);
      sparse.force(true);
    }
  }

  @Test
  void aQuotaThatIsRaisedTakesEffectWhileMounted() throws Exception {
    try (VolumeMount _ = mountWithQuota(10_000)) {
      assertThat(shell("head -c 20000 /dev/zero >f")).isNotZero();

      var _ =
          VolumesGrpc.newBlockingStub(client.channel())
              .updateVolume(
                  UpdateVolume.newBuilder()
                      .setName(volume + "-small")
                      .setQuotaBytes(100_000)
                      .build());

      assertThat(shell("head -c 20000 /dev/zero >>f; sync f")).isZero();
    }
  }

  @Test
  void fallocateIsRejectedBeyondTheQuotaAndItsReservationSurvivesARemount() throws Exception {
    try (VolumeMount _ = mountWithQuota(2 << 20)) {
      assertThat(shell("fallocate -l 100M huge")).isNotZero();
      assertThat(shell("fallocate -l 1M mine")).isZero();
    }
    try (VolumeMount _ = VolumeMount.openInProcess(client, volume + "-small", directory, "test")) {
      assertThat(shell("head -c 1M /dev/zero >filler")).isNotZero();
      assertThat(shell("dd if=/dev/urandom of=mine bs=64k count=16 conv=notrunc,fsync")).isZero();
    }
  }

  @Test
  void fallocateKeepsDataAndReservedRangesReadAsZeros() throws Exception {
    byte[] expected = new byte[15_000];
    Path file = directory.resolve("f");
    try (VolumeMount _ = mount();
        FileChannel channel =
            FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      for (int at = 50; at < 10_000; at += 100) {
        expected[at] = 1;
        int _ = channel.write(ByteBuffer.wrap(expected, at, 1), at);
      }
      channel.force(true);
      assertThat(shell("fallocate -o 10 -l 19990 f")).isZero();
      expected[12_000] = 2;
      int _ = channel.write(ByteBuffer.wrap(expected, 12_000, 1), 12_000);
      channel.truncate(expected.length);
    }
    try (VolumeMount _ = mount()) {
      assertThat(file).hasBinaryContent(expected);
      assertThat(storedBytes()).isEqualTo(expected.length - 10);
    }
  }

  private VolumeMount mountWithQuota(long quotaBytes) {
    client.volumes().create(volume + "-small", quotaBytes, false);
    return VolumeMount.open(client, volume + "-small", directory, "test", TIME_TO_LIVE);
  }

  @Test
  void aVolumeWithoutRoomForAnotherFileShowsNoFreeSpace() throws Exception {
    String small = volume + "-small";
    client.volumes().create(small, 40_000, false);
    try (VolumeMount _ = VolumeMount.open(client, small, directory, "test", TIME_TO_LIVE)) {
      String script =
          "i=0; while touch f$i; do i=$((i+1)); done; test $(stat -f -c %f .) = 0"
              + " && test $(stat -f -c %c .) -gt $(stat -f -c %d .)";

      assertThat(shell(script)).isZero();
    }
  }

  @Test
  void aMountThatSomebodyUnmountedIsNotTakenForServed() throws Exception {
    try (VolumeMount mount = mount()) {
      assertThat(mount.isServed()).isTrue();

      assertThat(Mounts.unmount(directory)).isZero();

      await().until(() -> !mount.isServed());
    }
  }

  @Test
  void aSecondMountIsRefusedWhileTheFirstLivesAndNotAfterwards() throws IOException {
    Path other = Files.createDirectory(folder.resolve("other"));
    try (VolumeMount _ = mount()) {
      assertThatThrownBy(() -> VolumeMount.openInProcess(client, volume, other, "second"))
          .matches(e -> isRefusal(e, ErrorCode.VOLUME_IN_USE));
    }

    try (VolumeMount second = VolumeMount.openInProcess(client, volume, other, "second")) {
      assertThat(second.isFenced()).isFalse();
    }
  }

  @Test
  void readersNeverMissAFileThatIsReplacedByRename() throws Exception {
    useWhileReplaced(file -> {
      String text = read(file);
      assertThat(text).isEqualTo(text.substring(0, 1).repeat(10_000));
    });
  }

  @Test
  void aFileThatIsReplacedByRenameCanBeChangedByItsNameAllTheTime() throws Exception {
    useWhileReplaced(file -> setMode(file, "rw-r-----"));
  }

  /** The use is repeated by another thread until the file was replaced 60 times. */
  private void useWhileReplaced(Consumer<Path> use) throws Exception {
    try (VolumeMount _ = mount()) {
      Path file = directory.resolve("file");
      Files.writeString(file, "0".repeat(10_000));
      AtomicBoolean isDone = new AtomicBoolean();
      AtomicInteger uses = new AtomicInteger();
      CompletableFuture<Void> user =
          CompletableFuture.runAsync(() -> {
            while (!isDone.get()) {
              use.accept(file);
              uses.incrementAndGet();
            }
          });

      for (int i = 0; i < 60; i++) {
        Path next = directory.resolve("next");
        Files.writeString(next, Integer.toString(i % 10).repeat(10_000));
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      }

      isDone.set(true);
      user.get();
      assertThat(uses.get()).isPositive();
    }
  }

  @Test
  @Tag("system")
  void gitWorksOnIt() throws Exception {
    var _ = ForeignProgram.GIT.require();
    try (VolumeMount _ = mount()) {
      String script =
          "git init -q . && for i in 1 2 3 4 5; do echo $i > f$i; done && git add . "
              + "&& git -c user.name=n -c user.email=e@x commit -q -m first "
              + "&& git fsck --strict && test -z \"$(git status --porcelain)\"";

      assertThat(shell(script)).isZero();
    }
  }

  @Test
  @Tag("system")
  void sqliteWorksOnIt() throws Exception {
    var _ = ForeignProgram.SQLITE.require();
    try (VolumeMount _ = mount()) {
      String script =
          "sqlite3 d 'pragma journal_mode=wal; create table t(a); insert into t values(1);' "
              + "&& sqlite3 d 'insert into t values(2);' "
              + "&& test \"$(sqlite3 d 'pragma integrity_check; select sum(a) from t;')\" = \"ok\n3\"";

      assertThat(shell(script)).isZero();
    }
  }

  private long storedBytes() {
    return client.volumes().get(volume).getUsedBytes();
  }

  private int shell(String script) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder("/bin/sh", "-ec", script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("shell.log").toFile())
            .start();
    if (!process.waitFor(90, TimeUnit.SECONDS)) {
      process.destroyForcibly();
    }
    return process.waitFor();
  }

  private static void setMode(Path file, String permissions) {
    try {
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
