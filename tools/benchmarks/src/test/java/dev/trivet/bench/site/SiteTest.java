package dev.trivet.bench.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two separate directories stand for mounts that never see each other's changes. */
final class SiteTest {
  @TempDir private Path one;
  @TempDir private Path other;

  @Test
  void anOutdatedSessionAndAMissingUploadAreWrongReads() throws IOException {
    List<String> wrong = new ArrayList<>();
    new Site(List.of(other), 1, wrong::add).install();
    Site site = new Site(List.of(one, other), 1, wrong::add);
    site.install();
    Site.Visitor visitor = site.new Visitor(0);

    visitor.updateSession();
    var _ = visitor.nextReplica();
    visitor.updateSession();
    visitor.upload();

    assertThat(wrong)
        .satisfiesExactly(
            session -> assertThat(session).endsWith("sessions/0 is older than version 1"),
            upload -> assertThat(upload).startsWith("cannot read " + one.resolve("uploads/1")));
  }

  @Test
  void lostLinesOfALogAreCounted() throws IOException {
    SiteLog log = SiteLog.create(List.of(one, other));

    log.appendAndClose(0);
    log.appendAndClose(1);
    log.appendAndClose(1);

    assertThat(log.wrongLines()).isEqualTo(2);
  }
}
