package dev.trivet.watch;

import com.google.protobuf.ByteString;
import dev.trivet.proto.etcd.Event;
import java.util.Set;

/**
 * Selects the events that a watcher wants. Called on the dispatcher thread: it must not block, and
 * its results must not change.
 */
public interface Interest {
  boolean isIn(Event event);

  /**
   * The keys of the wanted events, if they are few; empty if any key may match. A watcher that
   * lists its keys costs nothing when other keys change.
   */
  default Set<ByteString> keys() {
    return Set.of();
  }

  /** The bytes of keys that it keeps. */
  default int keyBytes() {
    return 0;
  }
}
