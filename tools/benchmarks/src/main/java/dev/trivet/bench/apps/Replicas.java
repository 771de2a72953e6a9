package dev.trivet.bench.apps;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The three replicas of one program.
 *
 * @param roots the program's directory, as the mount of each replica shows it
 * @param scratch a private directory on a local disk
 */
record Replicas(List<Path> roots, Path scratch) {
  private static final int WORKERS = 2;

  /** The program's directory on the replica whose turn it is. */
  Path root(long turn) {
    return roots.get(Math.floorMod(turn, roots.size()));
  }

  /** The socket of that replica's PHP. */
  Path socket(long turn) {
    return scratch.resolve("php" + Math.floorMod(turn, roots.size()));
  }

  /**
   * The path at which every replica's PHP sees its mount, as in containers. The programs put their
   * own path into the names and contents of cache files.
   */
  Path documentRoot() {
    return scratch.resolve("site");
  }

  /** Starts PHP on each replica, with its sessions in this subdirectory of the program's. */
  void startPhp(Servers servers, String sessions) throws IOException, InterruptedException {
    Files.createDirectory(documentRoot());
    for (int i = 0; i < roots.size(); i++) {
      servers.start(
          socket(i),
          "sh",
          "-c",
          "mount --bind \"$1\" \"$2\" && shift 2 && exec env \"$@\"",
          "sh",
          root(i),
          documentRoot(),
          "PHP_FCGI_CHILDREN=" + WORKERS,
          "PHP_FCGI_MAX_REQUESTS=0",
          "php-cgi",
          "-d",
          "session.save_path=" + documentRoot().resolve(sessions),
          "-d",
          "upload_tmp_dir=" + scratch,
          "-d",
          "max_execution_time=0",
          "-b",
          socket(i));
    }
  }
}
