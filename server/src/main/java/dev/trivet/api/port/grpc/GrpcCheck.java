package dev.trivet.api.port.grpc;

import io.grpc.internal.MessageFramer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Verifies at startup that grpc-java is the version that this package was tested with. Otherwise a
 * node could look healthy while every bidirectional stream fails.
 */
final class GrpcCheck {
  private static final String TESTED_VERSION = "1.86.0";

  /** The private fields that {@link GrpcFrames} reads, below {@code io.grpc.internal}. */
  private static final List<String> FIELDS =
      List.of(
          "ServerCallImpl#stream", "AbstractServerStream#framer", "MessageFramer#bufferAllocator");

  private GrpcCheck() {}

  /**
   * @throws IllegalStateException if the version is untested or a field is missing
   */
  static void requireTestedVersion() {
    require(MessageFramer.class.getPackage().getImplementationVersion(), FIELDS);
  }

  /**
   * @param version null if the jar was repackaged without its manifest; only fields are checked
   */
  static void require(@Nullable String version, List<String> fields) {
    if (version != null && !version.equals(TESTED_VERSION)) {
      throw untested("found version " + version, null);
    }
    for (String field : fields) {
      String[] parts = field.split("#", -1);
      try {
        var _ =
            Class.forName(
                    "io.grpc.internal." + parts[0], false, MessageFramer.class.getClassLoader())
                .getDeclaredField(parts[1]);
      } catch (ReflectiveOperationException e) {
        throw untested(field + " is missing", e);
      }
    }
  }

  private static IllegalStateException untested(String problem, @Nullable Throwable cause) {
    return new IllegalStateException(
        "Trivet was tested only with grpc-java %s, but %s".formatted(TESTED_VERSION, problem),
        cause);
  }
}
