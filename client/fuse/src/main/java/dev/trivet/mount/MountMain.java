package dev.trivet.mount;

import dev.trivet.jvm.NativeCrypto;
import dev.trivet.mount.kernel.MountOptions;
import dev.trivet.mount.process.ChildMountConfig;
import dev.trivet.mount.process.ParentLink;
import java.nio.file.Path;

/** The main class of the child process of a {@link VolumeMount}. */
final class MountMain {
  private MountMain() {}

  public static void main(String[] arguments) {
    NativeCrypto.install();
    ParentLink.run(order ->
        LocalMount.open(
            ChildMountConfig.connect(order.getClient()),
            order.getVolume(),
            Path.of(order.getMountpoint()),
            order.getHolder(),
            WriteBudget.ofHeap(),
            new MountOptions(order.getIsReadOnly(), order.getAllowsSuid())));
  }
}
