package dev.trivet.mount.caches;

import com.google.protobuf.ByteString;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import java.nio.ByteBuffer;
import java.util.List;

/** A name that a request adds, removes or replaces. */
public record ChangedName(long parent, ByteString name) {
  /** A rename has its source and its target, in this order. */
  public static List<ChangedName> allIn(Request request) {
    return switch (request.opcode()) {
      case Opcode.SYMLINK, Opcode.UNLINK, Opcode.RMDIR -> one(request, 0);
      case Opcode.MKDIR, Opcode.LINK -> one(request, 8);
      case Opcode.MKNOD, Opcode.CREATE -> one(request, 16);
      case Opcode.RENAME -> two(request, 8);
      case Opcode.RENAME2 -> two(request, 16);
      default -> List.of();
    };
  }

  private static List<ChangedName> one(Request request, int offset) {
    return List.of(take(request.node(), request.body().position(offset)));
  }

  private static List<ChangedName> two(Request request, int offset) {
    ByteBuffer body = request.body().position(offset);
    return List.of(take(request.node(), body), take(body.getLong(0), body));
  }

  private static ChangedName take(long parent, ByteBuffer body) {
    return new ChangedName(parent, ByteString.copyFrom(Request.takeName(body)));
  }
}
