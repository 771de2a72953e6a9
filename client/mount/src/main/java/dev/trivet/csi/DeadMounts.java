package dev.trivet.csi;

import dev.trivet.csi.kubernetes.ApiException;
import dev.trivet.csi.kubernetes.ApiObject;
import dev.trivet.csi.services.Targets;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the pods whose mounts are dead. Kubelet's target paths have the form {@code
 * pods/UID/volumes/kubernetes.io~csi/NAME/mount}.
 */
record DeadMounts(String driverName, Targets targets) {
  Set<String> podUids() {
    try {
      return targets.notServed(DeadMounts::isOfPod).stream()
          .filter(this::isOfThisDriver)
          .map(target -> nameFromEnd(target, 5))
          .collect(Collectors.toSet());
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("failed to read the mount table: " + e, e);
    }
  }

  private static boolean isOfPod(Path target) {
    return target.getNameCount() >= 5
        && target.endsWith("mount")
        && nameFromEnd(target, 3).equals("kubernetes.io~csi");
  }

  private static String nameFromEnd(Path path, int position) {
    return path.getName(path.getNameCount() - position).toString();
  }

  /** A second installation on the same server has mounts that this one does not serve either. */
  private boolean isOfThisDriver(Path target) {
    try {
      return ApiObject.parse(Files.readString(target.resolveSibling("vol_data.json")))
          .text("driverName")
          .equals(driverName);
    } catch (IOException | ApiException _) {
      // Kubelet is writing or removing the file.
      return false;
    }
  }
}
