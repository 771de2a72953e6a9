package dev.trivet.tree;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Scripts that make a small tree with links, ACLs, odd times and names that differ in case, and
 * that change it.
 */
final class RandomTree {
  private static final List<String> NAMES =
      List.of("a", "A", "b", "img.jpg", "IMG.JPG", "c d", "\u00e9", "\u00c9", "e", "f", "g", "h");
  private static final List<String> TIMES =
      List.of(
          "2001-02-03 04:05:06.789",
          "2024-02-29",
          "2030-12-31 23:59:58",
          "1999-09-09",
          "1969-12-31 23:59:58.5",
          "2100-01-01");

  private final Random random;
  private final boolean hasOwners;
  private final boolean keepsSetId;
  private final List<String> directories = new ArrayList<>(List.of("."));
  private final List<String> files = new ArrayList<>();

  /**
   * Has no entries yet.
   *
   * @param hasOwners false for a tree that belongs to the user 1000
   */
  RandomTree(Random random, boolean hasOwners, boolean keepsSetId) {
    this.random = random;
    this.hasOwners = hasOwners;
    this.keepsSetId = keepsSetId;
  }

  /** Fills a directory. */
  String script(String root) {
    StringBuilder script = new StringBuilder("(cd " + root + "\n");
    Set<String> taken = new HashSet<>();
    List<String> links = new ArrayList<>();
    for (int i = 10 + random.nextInt(25); i > 0; i--) {
      String path = pick(directories) + "/" + pick(NAMES);
      int kind = random.nextInt(10);
      if (!taken.add(path)) {
        continue;
      }
      if (kind < 2) {
        directories.add(path);
        script.append("mkdir '%s'\n".formatted(path));
      } else if (kind == 2) {
        links.add(path);
        script.append("ln -s ../b '%s'\n".formatted(path));
      } else if (kind == 3 && !files.isEmpty()) {
        script.append("ln '%s' '%s'\n".formatted(pick(files), path));
      } else {
        files.add(path);
        int first = random.nextInt(1_000_000_000);
        script.append(
            "seq %d %d >'%s'\n"
                .formatted(first + 1, first + pick(List.of(0, 1, 40, 40, 9000)), path));
      }
    }
    links.forEach(link -> script.append("chown -h %s '%s'\n".formatted(owner(), link)));
    files.forEach(file ->
        script.append(
            attributes(file, List.of("644", "600", "640", "444", keepsSetId ? "4755" : "755"))));
    directories.forEach(
        each -> script.append(attributes(each, List.of("755", "700", "555", "1777", "2775"))));
    return script + ")\n";
  }

  private String attributes(String path, List<String> modes) {
    return "chown %2$s '%1$s'; chmod 00%3$s '%1$s'; touch -d '%4$s' '%1$s'%5$s\n"
        .formatted(
            path,
            owner(),
            pick(modes),
            pick(TIMES),
            random.nextInt(6) == 0 ? "; setfacl -m u:44:rw,g::- '" + path + "'" : "");
  }

  private String owner() {
    return hasOwners ? pick(List.of("0:0", "33:33", "70000:100")) : "1000:1000";
  }

  /** Changes a copy of the tree. A file gets other permissions only together with another owner. */
  String changes(String root) {
    StringBuilder script = new StringBuilder("(cd " + root + "\n");
    for (String file : files) {
      script.append(
          pick(List.of(
                      ":",
                      "rm '%s'",
                      hasOwners
                          ? "echo more >>'%1$s'; chown 55:55 '%1$s'; chmod 666 '%1$s'"
                          : "echo more >>'%s'",
                      "touch '%s'"))
                  .formatted(file)
              + "\n");
    }
    for (String each : directories) {
      script.append(
          pick(List.of(
                      ":",
                      "chmod 777 '%s'",
                      "chmod 500 '%s'",
                      "setfacl -dm u:55:rwx '%s'",
                      "touch '%1$s/extra'",
                      hasOwners ? "chown 55:55 '%s'" : ":"))
                  .formatted(each)
              + "\n");
    }
    return script + ")\n";
  }

  private <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
