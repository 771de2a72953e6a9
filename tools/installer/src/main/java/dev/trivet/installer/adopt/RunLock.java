package dev.trivet.installer.adopt;

import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Supplier;

/** Keeps a second run from taking the volumes of a run that goes on for an interrupted copy. */
final class RunLock {
  private RunLock() {}

  static <T> T hold(String stack, Supplier<T> run) {
    Path file =
        Path.of(System.getProperty("java.io.tmpdir"), AdoptionState.nameOf(stack) + ".lock");
    try (FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
      if (channel.tryLock() == null) {
        throw ErrorCode.CHECK_FAILED.exception(
            "another command is adopting " + stack + " right now");
      }
      return run.get();
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot lock " + file + ": " + e, e);
    }
  }
}
