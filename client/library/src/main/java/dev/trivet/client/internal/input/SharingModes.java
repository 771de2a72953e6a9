package dev.trivet.client.internal.input;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Sharing;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The names of a shared volume's modes in options and output. */
public final class SharingModes {
  private SharingModes() {}

  /**
   * Parses a name, ignoring case and surrounding spaces. Null gives {@code SHARING_UNSPECIFIED}.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT for any other text
   */
  public static Sharing parse(@Nullable String name) {
    if (name == null) {
      return Sharing.SHARING_UNSPECIFIED;
    }
    return switch (name.strip().toLowerCase(Locale.ROOT)) {
      case "strict" -> Sharing.SHARING_STRICT;
      case "delegated" -> Sharing.SHARING_DELEGATED;
      default ->
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "the sharing mode must be strict or delegated, got '" + name + "'");
    };
  }

  /** The name of the mode that mounts follow for a volume with this setting. */
  public static String nameOf(Sharing sharing) {
    return sharing == Sharing.SHARING_DELEGATED ? "delegated" : "strict";
  }

  /**
   * Whether a new volume is shared. Naming a mode is enough.
   *
   * @param shared null if that option is not given
   */
  public static boolean isShared(@Nullable Boolean shared, Sharing sharing) {
    return shared == null ? sharing != Sharing.SHARING_UNSPECIFIED : shared;
  }
}
