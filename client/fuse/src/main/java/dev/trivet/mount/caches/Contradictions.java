package dev.trivet.mount.caches;

import dev.trivet.errors.Errno;
import dev.trivet.files.sharing.OutdatedName;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.kernel.SentEntry;

/**
 * Which of the names that another mount has changed would contradict a response, if the kernel
 * still had them cached. The response waits until they have expired.
 */
public final class Contradictions {
  private Contradictions() {}

  /** Whether any name can contradict a response. Locks have a wait of their own. */
  public static boolean arePossible(Request request, int errno) {
    return errno != 0 || isListing(request) || !ChangedName.allIn(request).isEmpty();
  }

  public static boolean contradicts(OutdatedName cached, Request request, int errno) {
    if (isListing(request)) {
      // With one inode cached under two names, the kernel would skip a rename between them.
      return cached.parent() == request.node()
          || (errno == 0
              && request.opcode() == Opcode.READDIRPLUS
              && SentEntry.allIn(request).stream()
                  .anyMatch(each -> each.inode() == cached.inode()));
    }
    if (ChangedName.allIn(request).contains(new ChangedName(cached.parent(), cached.name()))) {
      return true;
    }
    return switch (errno) {
      // The request does not say which directory it means.
      case Errno.ENOTEMPTY -> true;
      case Errno.ENOENT ->
          cached.inode() == request.node()
              || (namesSecondInode(request) && cached.inode() == request.body().getLong(0));
      default -> false;
    };
  }

  private static boolean isListing(Request request) {
    return request.opcode() == Opcode.READDIR || request.opcode() == Opcode.READDIRPLUS;
  }

  private static boolean namesSecondInode(Request request) {
    int opcode = request.opcode();
    return opcode == Opcode.LINK || opcode == Opcode.RENAME || opcode == Opcode.RENAME2;
  }
}
