package dev.trivet.bench.apps;

import dev.trivet.bench.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/** A bare repository on the file system, and one developer's checkout on a local disk. */
final class GitRepository implements Application {
  /** No settings of this machine, no maintenance in the background, and no network protocol. */
  private static final List<String> GIT =
      List.of(
          "env",
          "-i",
          "PATH=/usr/bin:/bin",
          "GIT_CONFIG_NOSYSTEM=1",
          "GIT_ALLOW_PROTOCOL=file",
          "git",
          "-c",
          "maintenance.auto=false",
          "-c",
          "user.name=bench",
          "-c",
          "user.email=bench@" + Browser.HOST);

  private static final int CHANGED_FILES = 3;

  private final Replicas replicas;
  private long turn;

  private GitRepository(Replicas replicas) {
    this.replicas = replicas;
  }

  static GitRepository create(Replicas replicas) throws IOException, InterruptedException {
    GitRepository repository = new GitRepository(replicas);
    repository.git("init", "--initial-branch=main");
    repository.git("init", "--initial-branch=main", "--bare", replicas.root(0));
    repository.git("config", "--file", replicas.root(0).resolve("config"), "receive.autogc", "no");
    return repository;
  }

  /** Commits, pushes through one mount, and reads the branch through the next. */
  @Override
  public void operate(AppRow row, int client) throws IOException, InterruptedException {
    for (int i = 0; i < CHANGED_FILES; i++) {
      byte[] bytes = new byte[2000];
      ThreadLocalRandom.current().nextBytes(bytes);
      Files.writeString(replicas.scratch().resolve("file" + i), HexFormat.of().formatHex(bytes));
    }
    git("add", ".");
    git("commit", "--quiet", "--message=Change three files");
    git("push", "--quiet", replicas.root(turn++), "main");
    String pushed = git("rev-parse", "HEAD").strip();
    Path next = replicas.root(turn);
    String found = git("ls-remote", next, "main");
    if (!found.contains(pushed)) {
      throw new IOException("pushed %s, but %s has '%s'".formatted(pushed, next, found.strip()));
    }
  }

  private String git(Object... arguments) throws IOException, InterruptedException {
    return Programs.run(
        Stream.of(GIT, List.of("-C", replicas.scratch()), List.of(arguments))
            .flatMap(List::stream)
            .toList());
  }
}
