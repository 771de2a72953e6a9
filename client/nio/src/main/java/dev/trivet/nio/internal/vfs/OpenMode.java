package dev.trivet.nio.internal.vfs;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.nio.file.OpenOption;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.Set;

/** The options of an open, with the defaults and checks of {@code FileChannel.open}. */
public final class OpenMode {
  private final Set<OpenOption> options;

  public OpenMode(Collection<? extends OpenOption> given) {
    options = Set.copyOf(given);
    for (OpenOption option : options) {
      if (!(option instanceof StandardOpenOption) && option != NOFOLLOW_LINKS) {
        throw new UnsupportedOperationException(option + " is not supported");
      }
    }
    checkArgument(!(appends() && options.contains(READ)), "READ and APPEND exclude each other");
    checkArgument(!(appends() && truncates()), "APPEND and TRUNCATE_EXISTING exclude each other");
  }

  public boolean reads() {
    return options.contains(READ) || !writes();
  }

  public boolean writes() {
    return options.contains(WRITE) || appends();
  }

  public boolean appends() {
    return options.contains(APPEND);
  }

  public boolean isSynchronous() {
    return options.contains(SYNC) || options.contains(DSYNC);
  }

  boolean creates() {
    return writes() && options.contains(CREATE);
  }

  boolean isExclusive() {
    return writes() && options.contains(CREATE_NEW);
  }

  boolean truncates() {
    return writes() && options.contains(TRUNCATE_EXISTING);
  }

  /** As on Linux, the name is removed at once, so a crash leaves nothing behind. */
  boolean unlinks() {
    return options.contains(DELETE_ON_CLOSE);
  }

  boolean followsLinks() {
    return !isExclusive() && !unlinks() && !options.contains(NOFOLLOW_LINKS);
  }
}
