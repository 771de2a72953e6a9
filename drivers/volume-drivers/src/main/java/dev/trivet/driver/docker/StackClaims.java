package dev.trivet.driver.docker;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.StackOptions;
import dev.trivet.proto.log.VolumeRecord;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps a stack from the volume of another, as when one file is deployed under a second name. A
 * volume belongs to the stacks whose options it has recorded. Any other must declare it external.
 */
final class StackClaims {
  static final String STACK_LABEL = "com.docker.stack.namespace";

  /** A volume records this many stacks, so one that has as many may have forgotten some. */
  private static final int MAX_RECORDED = 8;

  private StackClaims() {}

  /** The stack that the volume belongs to, unless this one may define it too. */
  static Optional<String> ownerAgainst(VolumeRecord volume, String stack) {
    List<String> stacks =
        volume.getStackOptionsList().stream().map(StackOptions::getStack).toList();
    return stack.isEmpty() || stacks.contains(stack) || stacks.size() >= MAX_RECORDED
        ? Optional.empty()
        : stacks.stream().filter(each -> !each.isEmpty()).findFirst();
  }

  /** Whether a mount's source, which may have templates, can stand for a volume. */
  static boolean mayName(String source, String volume) {
    return volume.matches(
        Stream.of(source.split("\\{\\{.*?}}", -1))
            .map(Pattern::quote)
            .collect(Collectors.joining(".+")));
  }

  static boolean isRejection(TrivetException failure) {
    return String.valueOf(failure.getMessage()).contains(" belongs to the stack ");
  }

  /** Throws NOT_PERMITTED unless a stack's file may define the volume. */
  static void requireOwn(VolumeRecord volume, String stack) {
    ownerAgainst(volume, stack)
        .ifPresent(owner -> {
          throw ErrorCode.NOT_PERMITTED.exception(
              "volume %s belongs to the stack %s; in the file of %s, remove its 'name' to get a volume of its own, or declare it 'external: true' to use the same data"
                  .formatted(volume.getName(), owner, stack));
        });
  }
}
