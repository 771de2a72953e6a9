package dev.trivet.csi;

import dev.trivet.plugin.keeper.Keeper;
import java.io.IOException;
import java.nio.file.Path;

/** The CSI driver's keeper as a JVM. The image runs {@code deploy/image/keeper} instead. */
public final class CsiKeeper {
  private CsiKeeper() {}

  /** Runs until the process is stopped. The only argument is the driver's state directory. */
  public static void main(String[] arguments) throws IOException {
    if (arguments.length != 1 || !arguments[0].startsWith("/")) {
      System.err.println("usage: csi-keeper /STATE/DIRECTORY");
      System.exit(2);
    }
    Path state = Path.of(arguments[0]);
    Keeper.runWithoutStandIn(CsiSettings.corePaths(state, state));
  }
}
