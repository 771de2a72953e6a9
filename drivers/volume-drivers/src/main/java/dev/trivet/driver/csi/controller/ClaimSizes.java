package dev.trivet.driver.csi.controller;

import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.Quantities;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.csi.CapacityRange;
import java.util.Map;

/** Converts between the size of a claim and CSI's bytes. */
final class ClaimSizes {
  private ClaimSizes() {}

  static String requested(ApiObject claim) {
    return claim.text("spec", "resources", "requests", "storage");
  }

  static CapacityRange range(ApiObject claim) {
    long bytes = Quantities.bytes(requested(claim));
    if (bytes <= 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the requested storage must be above 0 and below 8Ei, got '" + requested(claim) + "'");
    }
    return CapacityRange.newBuilder().setRequiredBytes(bytes).build();
  }

  /** The value of a capacity field, in the claim's own unit if the sizes are equal. */
  static Map<String, String> capacity(ApiObject claim, long bytes) {
    String requested = requested(claim);
    return Map.of(
        "storage", Quantities.bytes(requested) == bytes ? requested : Long.toString(bytes));
  }
}
