package dev.trivet.replicate.ratis;

import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The location of Ratis's term, vote and log: {@code raft/GROUP/current} in the data directory. */
public final class RaftFiles {
  private static final String DIRECTORY = "raft";
  private static final String CURRENT = "current";

  /** Ratis's file with term and vote. */
  public static final String VOTE = "raft-meta";

  private RaftFiles() {}

  static Path root(Path dataDirectory) {
    return dataDirectory.toAbsolutePath().resolve(DIRECTORY);
  }

  /** The directory of a cluster's Raft group, which may not exist. */
  public static Path group(Path dataDirectory, String clusterId) {
    return root(dataDirectory)
        .resolve(RaftPeers.group(clusterId, List.of()).getGroupId().getUuid().toString());
  }

  /** Whether the term and vote file exists, which means that the replica was started before. */
  public static boolean exist(Path dataDirectory) throws IOException {
    return groups(dataDirectory).stream()
        .anyMatch(group -> Files.exists(group.resolve(CURRENT).resolve(VOTE)));
  }

  /** The directories that hold log segments: one, or none if no log was created yet. */
  public static List<Path> logs(Path dataDirectory) throws IOException {
    return groups(dataDirectory).stream()
        .map(group -> group.resolve(CURRENT))
        .filter(Files::isDirectory)
        .toList();
  }

  /** Syncs the directory entries of a started replica. */
  public static void sync(Path dataDirectory) throws IOException {
    for (Path group : groups(dataDirectory)) {
      Directories.sync(group.resolve(CURRENT));
      Directories.sync(group);
    }
    Directories.sync(root(dataDirectory));
  }

  private static List<Path> groups(Path dataDirectory) throws IOException {
    if (!Files.isDirectory(root(dataDirectory))) {
      return List.of();
    }
    try (var groups = Files.list(root(dataDirectory))) {
      return groups.toList();
    }
  }
}
