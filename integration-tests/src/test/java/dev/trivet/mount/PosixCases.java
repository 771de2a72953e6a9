package dev.trivet.mount;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.MountProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;

/** The preconditions of the programs in {@code posix/}. */
final class PosixCases {
  private PosixCases() {}

  /** Requires their tools, and lets other users reach the mounts below this directory. */
  static void prepare(Path directory) throws IOException {
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    Stream.of(
            ForeignProgram.RSYNC,
            ForeignProgram.SETCAP,
            ForeignProgram.SETFACL,
            ForeignProgram.SETPRIV)
        .forEach(ForeignProgram::require);
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
  }
}
