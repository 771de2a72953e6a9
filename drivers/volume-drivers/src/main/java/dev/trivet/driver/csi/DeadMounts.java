package dev.trivet.driver.csi;

import dev.trivet.driver.csi.kubernetes.ApiException;
import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.services.Targets;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** Finds the pods whose mounts are dead. */
record DeadMounts(String driverName, Targets targets) {
  Set<String> podUids() {
    try {
      return PodTargets.podUids(
          targets.notServed(PodTargets::isOfPod).stream().filter(this::isOfThisDriver));
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("failed to read the mount table: " + e, e);
    }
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
