package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.Python;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.proto.log.Sharing;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;

/**
 * Three instances of Caddy race for a certificate, with their storage on a shared volume as in the
 * example {@code caddy.yml}. The program is {@code caddies.py}.
 */
@Tag("long")
final class SharedCaddyIT extends KernelMounts {
  @RepeatedTest(20)
  void instancesThatStartTogetherOnAnEmptyVolumeAllServeHttps() throws Exception {
    String settings =
        "caddy, pebble, openssl, local = '%s', '%s', '%s', '%s'\n"
            .formatted(
                ForeignProgram.CADDY.require(),
                ForeignProgram.PEBBLE.require(),
                ForeignProgram.OPENSSL.require(),
                folder);
    String program = Python.file("posix/caddies.py");
    List<Mounted> mounts =
        mountThrice(node.newSharedVolume(Sharing.SHARING_STRICT), "", RequestObserver.NONE);

    assertThat(run(mounts.getFirst(), pathsOf(mounts) + settings + program)).isEqualTo("3 serve");
  }
}
