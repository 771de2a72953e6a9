package dev.trivet.common;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.BackupStatus;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The names of backup schedules. The default one has no name in the cluster's records. The limits
 * are part of the log's format.
 */
public final class ScheduleNames {
  /** What users call the schedule that was made without a name. */
  public static final String DEFAULT = "default";

  public static final int MAX_FURTHER = 7;

  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9-]{0,31}");

  private ScheduleNames() {}

  public static boolean isFurther(String name) {
    return NAME.matcher(name).matches() && !name.equals(DEFAULT);
  }

  /** The name that a user has typed; {@link #DEFAULT} for none. Throws INVALID_ARGUMENT. */
  public static String parse(String typed) {
    String name = typed.isBlank() ? DEFAULT : typed.strip();
    if (!NAME.matcher(name).matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a schedule's name has up to 32 of a-z, 0-9 and '-', and begins with no '-': got '"
              + typed
              + "'");
    }
    return name;
  }

  /** The default schedule's status, and then those of the further ones. */
  public static List<BackupStatus> allIn(BackupStatus status) {
    return Stream.concat(Stream.of(status), status.getFurtherList().stream()).toList();
  }

  public static String of(BackupStatus status) {
    return status.getScheduleName().isEmpty() ? DEFAULT : status.getScheduleName();
  }
}
