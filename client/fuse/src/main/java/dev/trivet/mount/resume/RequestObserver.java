package dev.trivet.mount.resume;

import dev.trivet.mount.kernel.Request;

/** Observes a mount's requests. Called by many threads at once; must not block. */
public interface RequestObserver {
  /** For a mount that cannot be resumed. */
  RequestObserver NONE = new RequestObserver() {};

  /** As {@link dev.trivet.mount.kernel.RequestHandler#negotiated}. */
  default void negotiated(boolean hasSetxattrFlags) {}

  /** Before a request is handled. Followed by {@link #end}. */
  default void begin(Request request) {}

  /** Before a response is sent. */
  default void responding(Request request, int errno) {}

  /** The kernel did not get the response that opened this file. */
  default void openUndone(long inode) {}

  default void end(Request request) {}
}
