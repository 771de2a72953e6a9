package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.failing.BadInode;
import dev.trivet.state.entry.ExtentId;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which files a pass reads. */
final class ScrubberTest {
  @TempDir Path folder;

  @Test
  void aFileOfUnknownAgeIsReadWithoutEndingThePass() throws Exception {
    ExtentId id = Bytes.id(new Random(1));
    Bytes.store(LocalExtents.open(folder), id, new byte[10]);
    String name = id + ".extent";
    Bytes.flip(folder.resolve(name.substring(0, 2)).resolve(name), ExtentFormat.HEADER_BYTES);
    LocalExtents local = LocalExtents.open(BadInode.in(folder, name));

    try (Scrubber scrubber =
        new Scrubber(local, () -> true, InstantSource.system(), new Random(1))) {
      scrubber.pass();
    }

    assertThat(local.damaged()).containsExactly(id);
  }
}
