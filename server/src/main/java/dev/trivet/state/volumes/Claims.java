package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.volumes.VolumeClaim;
import dev.trivet.state.entry.EntryContext;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The rules for the Kubernetes claim that a volume records. Valid names are safe to print. */
public final class Claims {
  /** The volume's row is rewritten with each of its changes. */
  private static final int MAX_BYTES = 1024;

  private static final Pattern NAME = Pattern.compile("[a-z0-9][-.a-z0-9]{0,252}");

  private Claims() {}

  /** Null if the claim is valid. */
  public static @Nullable Outcome reject(VolumeClaim claim) {
    boolean isValid =
        claim.getSerializedSize() <= MAX_BYTES
            && NAME.matcher(claim.getNamespace()).matches()
            && NAME.matcher(claim.getName()).matches();
    return isValid
        ? null
        : EntryContext.reject(
            ErrorCode.INVALID_ARGUMENT,
            "a claim needs a namespace and a name that Kubernetes allows, and has at most "
                + MAX_BYTES
                + " bytes");
  }
}
