package dev.trivet.mount;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.log.Sharing;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How many Raft commands work on a delegated volume takes while a second mount is idle. */
@Tag("system")
final class DelegatedCostsIT extends KernelMounts {
  private static final Set<String> PROPOSING_CALLS =
      Set.of("Mutate", "UpdateMount", "RenewSession");

  private String volume;
  private Mounted busy;
  private Mounted idle;
  private long firstIndex;

  @BeforeEach
  void mountTwice() throws IOException {
    volume = node.newSharedVolume(Sharing.SHARING_DELEGATED);
    idle = mountWithJournal(volume);
    busy = mountWithJournal(volume);
    firstIndex = node.appliedIndex();
  }

  @Test
  void unpackingAThousandFilesTakesFewerThanTwoHundredCommands() throws Exception {
    Path source = folder.resolve("source");
    for (int i = 0; i < 1000; i++) {
      Path directory = Files.createDirectories(source.resolve("tree/" + i / 20));
      Files.write(directory.resolve("file-" + i), InProcessMounts.bytes(8 * i));
    }
    try (Shell shell = new Shell()) {
      shell.run("tar -cC '%s' tree | tar -xC '%s'".formatted(source, busy.directory()));
      shell.run("sync '%s'".formatted(busy.directory()));

      assertThat(commands()).isLessThan(200);
      shell.run("diff -r '%s/tree/49' '%s/tree/49' >&2".formatted(source, idle.directory()));
    }
    assertThat(node.client().volumes().get(volume).getInodeCount()).isEqualTo(1000 + 50 + 2);
  }

  @Test
  void tenThousandAppendsTakeFewerThanAHundredCommands() throws IOException {
    byte[] lines = InProcessMounts.bytes(10_000 * 100);
    Path seen = Files.createFile(idle.directory().resolve("log"));

    // The other mount has the log open, so that this one cannot own it.
    try (OutputStream _ = Files.newOutputStream(seen, APPEND);
        OutputStream log = Files.newOutputStream(busy.directory().resolve("log"), APPEND)) {
      for (int offset = 0; offset < lines.length; offset += 100) {
        log.write(lines, offset, 100);
      }
    }

    assertThat(commands()).isLessThan(100);
    assertThat(Files.readAllBytes(seen)).isEqualTo(lines);
  }

  @Test
  void aThousandSyncedOverwritesTakeFewerThanAHundredCommands() throws IOException {
    int pageBytes = 8192;
    byte[] content = new byte[16 * pageBytes];
    Path path = Files.write(busy.directory().resolve("table"), content);

    try (FileChannel file = FileChannel.open(path, WRITE)) {
      for (int i = 0; i < 1000; i++) {
        int offset = i % 16 * pageBytes;
        ByteBuffer page = ByteBuffer.wrap(content, offset, pageBytes).putInt(offset, i);
        assertThat(file.write(page, offset)).isEqualTo(pageBytes);
        file.force(false);
      }
    }

    assertThat(commands()).isLessThan(100);
    assertThat(Files.readAllBytes(idle.directory().resolve("table"))).isEqualTo(content);
  }

  /** An entry of the log may hold several calls, and the node proposes some commands itself. */
  private long commands() {
    long calls =
        Stream.of(busy, idle)
            .flatMap(mount -> mount.channel().calls().stream())
            .filter(PROPOSING_CALLS::contains)
            .count();
    long entries = node.appliedIndex() - firstIndex;
    System.out.printf("%d proposing calls, %d log entries%n", calls, entries);
    return Math.max(calls, entries);
  }
}
