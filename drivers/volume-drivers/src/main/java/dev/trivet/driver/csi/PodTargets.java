package dev.trivet.driver.csi;

import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Kubelet's target paths, which have the form {@code
 * pods/UID/volumes/kubernetes.io~csi/NAME/mount}.
 */
final class PodTargets {
  private PodTargets() {}

  static boolean isOfPod(Path target) {
    return target.getNameCount() >= 5
        && target.endsWith("mount")
        && nameFromEnd(target, 3).equals("kubernetes.io~csi");
  }

  /** Ignores paths of another form. */
  static Set<String> podUids(Stream<Path> targets) {
    return targets
        .filter(PodTargets::isOfPod)
        .map(target -> nameFromEnd(target, 5))
        .collect(Collectors.toSet());
  }

  private static String nameFromEnd(Path path, int position) {
    return path.getName(path.getNameCount() - position).toString();
  }
}
