package dev.trivet.common;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Linux's id of the running kernel, by which processes in different containers know one server. */
public final class BootId {
  private BootId() {}

  /** Empty on other systems. */
  public static String read() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
    } catch (IOException e) {
      return "";
    }
  }
}
