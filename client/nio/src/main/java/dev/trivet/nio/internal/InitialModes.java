package dev.trivet.nio.internal;

import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/**
 * The permissions of a new file or directory whose creator gives none.
 *
 * <p>The JDK makes temporary files private only on the default file system. For another provider,
 * the caller is all that tells {@link Files#createTempFile} from {@link Files#createFile}.
 */
final class InitialModes {
  private static final StackWalker STACK = StackWalker.getInstance();

  /** Several more than lie between {@code Files} and this class. */
  private static final int MAX_FRAMES = 12;

  private InitialModes() {}

  static int ofFile(Set<? extends OpenOption> options) {
    return options.contains(StandardOpenOption.CREATE_NEW) && isCalledBy("createTempFile")
        ? 0600
        : 0666;
  }

  static int ofDirectory() {
    return isCalledBy("createTempDirectory") ? 0700 : 0777;
  }

  private static boolean isCalledBy(String method) {
    return STACK.walk(frames ->
        frames
            .limit(MAX_FRAMES)
            .anyMatch(frame ->
                frame.getClassName().equals(Files.class.getName())
                    && frame.getMethodName().equals(method)));
  }
}
