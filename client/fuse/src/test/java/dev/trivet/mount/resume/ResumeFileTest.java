package dev.trivet.mount.resume;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ResumeFileTest {
  @Test
  void theNextProcessTellsCachedListingsFromOpenFiles(@TempDir Path directory) throws IOException {
    Path path = directory.resolve("state");
    try (ResumeFile file = ResumeFile.create(path, 1, 0)) {
      file.addListing(5);
      file.addListing(6);
      file.addListing(7);
      file.removeListing(5);
      file.removeListing(7);
      file.addHandle(8, false);
    }

    try (ResumeFile file = ResumeFile.open(path)) {
      assertThat(file.listings()).containsExactly(6L);
      assertThat(file.openFiles()).containsExactly(new ResumeFile.Entry(8, 1, false));
    }
  }
}
