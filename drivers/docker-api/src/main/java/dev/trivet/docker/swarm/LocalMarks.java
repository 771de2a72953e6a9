package dev.trivet.docker.swarm;

import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.ServiceSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What a service says with the label {@value #LABEL}.
 *
 * @param isWholeService whether it is meant to stay on its server
 * @param mounts the sources and targets of the mounts whose data may be lost
 */
public record LocalMarks(boolean isWholeService, List<String> mounts) {
  public static final String LABEL = "dev.trivet.local";

  private static final Set<String> YES = Set.of("", "true", "yes", "on", "1");
  private static final Set<String> NO = Set.of("false", "no", "off", "0");

  public static LocalMarks of(ServiceSpec service) {
    boolean isWholeService = false;
    List<String> mounts = new ArrayList<>();
    for (String value : valuesOf(service, LABEL)) {
      if (isYes(value)) {
        isWholeService = true;
      } else if (!isNo(value)) {
        Stream.of(value.split(",", -1))
            .map(String::strip)
            .filter(mark -> !mark.isEmpty())
            .forEach(mark -> mounts.add(path(mark)));
      }
    }
    for (MountSpec mount : service.container().mounts()) {
      String value = mount.volumeLabels().get(LABEL);
      if (value != null && isYes(value)) {
        mounts.add(path(mount.target()));
      }
    }
    return new LocalMarks(isWholeService, List.copyOf(mounts));
  }

  /** Compose's "labels" and "deploy.labels" are easily confused, so both count. */
  public static List<String> valuesOf(ServiceSpec service, String label) {
    return Stream.of(service.labels(), service.container().labels())
        .flatMap((Map<String, String> labels) -> Stream.ofNullable(labels.get(label)))
        .toList();
  }

  public static boolean isNo(String value) {
    return NO.contains(value.strip().toLowerCase(Locale.ROOT));
  }

  private static boolean isYes(String value) {
    return YES.contains(value.strip().toLowerCase(Locale.ROOT));
  }

  /** Whether the mount is marked. A stack's file names a volume without the stack's prefix. */
  public boolean covers(String serviceName, String source, String target) {
    return mounts.stream()
        .anyMatch(mark ->
            mark.equals(path(target))
                || mark.equals(path(source))
                || (source.endsWith("_" + mark)
                    && serviceName.startsWith(
                        source.substring(0, source.length() - mark.length()))));
  }

  /** Without a final slash. */
  static String path(String text) {
    return text.replaceFirst("(?<=.)/+$", "");
  }
}
