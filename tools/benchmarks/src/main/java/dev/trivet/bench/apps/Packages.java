package dev.trivet.bench.apps;

import dev.trivet.bench.Programs;
import dev.trivet.bench.apps.AppRow.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** The packages of Debian that the programs need. */
final class Packages {
  private Packages() {}

  /** Fails with the command that installs what is missing. */
  static void require(List<Program> programs) throws IOException {
    Set<String> missing = new TreeSet<>();
    for (Program program : programs) {
      filesOf(program)
          .forEach((name, file) -> {
            if (!Files.exists(Path.of(file))) {
              missing.add(name);
            }
          });
    }
    if (!missing.isEmpty()) {
      throw new Programs.MissingException(
          "programs are missing; choose other rows, or on Debian: apt-get install "
              + String.join(" ", missing));
    }
  }

  /** A file of each package. */
  private static Map<String, String> filesOf(Program program) {
    return switch (program) {
      case WIKI -> Map.of("dokuwiki", "/usr/share/dokuwiki", "php-cgi", "/usr/bin/php-cgi");
      case GIT -> Map.of("git", "/usr/bin/git");
      case WORDPRESS ->
          Map.of(
              "wordpress", "/usr/share/wordpress/wp-load.php",
              "wordpress-theme-twentytwentythree",
                  "/usr/share/wordpress/wp-content/themes/twentytwentythree",
              "php-cgi", "/usr/bin/php-cgi",
              "mariadb-server-core", "/usr/sbin/mariadbd");
    };
  }
}
