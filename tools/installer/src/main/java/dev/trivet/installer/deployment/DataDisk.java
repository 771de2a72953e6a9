package dev.trivet.installer.deployment;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/** The steps that check, create, fill and delete a node's {@link DataDirectory} on its server. */
public record DataDisk(SwarmSession session, Server server, Image image, DataDirectory directory) {
  /** What a disk has at the directory's path. */
  public enum Content {
    ABSENT,
    EMPTY,
    USED
  }

  /** Throws CHECK_FAILED unless the disk is mounted. */
  public Content inspect() {
    List<String> output =
        onMountedDisk(
            """
            if [ ! -e $name ]; then echo ABSENT; exit; fi
            files=$(ls -A $name)
            if [ -z "$files" ]; then echo EMPTY; else echo USED; fi
            """);
    return Stream.of(Content.values())
        .filter(content -> output.contains(content.name()))
        .findFirst()
        .orElseThrow(() ->
            ErrorCode.DOCKER_FAILED.exception(
                "the check of %s did not finish: %s".formatted(this, output)));
  }

  /** A new node must not start on another cluster's data. */
  public void requireUnused() {
    if (inspect() == Content.USED) {
      throw ErrorCode.CHECK_FAILED.exception(this + " is not empty; move it away");
    }
  }

  /** Keeps a directory that exists. Throws CHECK_FAILED unless the disk is mounted. */
  public void create() {
    session
        .progress()
        .change("create " + this, () -> onMountedDisk("mkdir -p -m 700 $name; sync ."));
  }

  /** Records the directory in a label of its server, which must be in the swarm. */
  public void label() {
    new SwarmSetup(session).labelData(server, directory.path());
  }

  /** Throws DOCKER_FAILED unless the disk has room for this volume or directory. */
  public void requireRoomFor(String source) {
    // du reports the files that the running node deletes meanwhile.
    script(
            Map.of("/from", source, "/disk", directory.disk()),
            """
            needed=$($b du -sm /from 2>/dev/null | $b cut -f1)
            free=$($b df -Pm /disk | $b awk 'NR == 2 {print $4}')
            [ "$free" -gt "$needed" ] || { echo "the data takes $needed MiB, but the disk has $free MiB free"; exit 1; }
            """)
        .runWithoutTimeout(session, server, image, "the data is measured");
  }

  /**
   * Copies a stopped node's data to the disk. The copy has a name of its own, because the helper of
   * an interrupted run may still be writing.
   *
   * @return the name to pass to {@link #publish}
   * @throws TrivetException LOCAL_IO if a disk is full or fails
   */
  public String copyFrom(String source) {
    String copy = directory.name() + ".partial-" + UUID.randomUUID();
    session.progress().say("copy %s to %s".formatted(source, this));
    List<String> output =
        script(
                Map.of("/from", source, "/disk", directory.disk()),
                """
                copy=/disk/%s
                make_copy() {
                  [ -n "$($b ls -A /from)" ] || { echo "the source is empty"; return 1; }
                  $b rm -rf /disk/$name.partial-* && $b cp -a /from $copy && $b chmod 700 $copy && $b sync -f $copy
                }
                if make_copy >/dev/shm/errors 2>&1; then
                  echo copied
                else
                  $b head -n 1 /dev/shm/errors
                  $b rm -rf $copy || true
                fi
                """
                    .formatted(copy))
            .runWithoutTimeout(session, server, image, "the data is copied");
    if (!output.contains("copied")) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot copy the data to %s: %s".formatted(this, String.join("; ", output)));
    }
    return copy;
  }

  /** Gives a complete copy the directory's name, which lets the node start. */
  public void publish(String copy) {
    var _ = onMountedDisk("mv -T " + copy + " $name; sync .");
  }

  /** Throws CHECK_FAILED unless the disk is mounted. */
  public void delete() {
    var _ = inspect();
    session
        .progress()
        .change(
            "delete " + this,
            () ->
                script(
                        Map.of("/disk", directory.disk()),
                        "$b rm -rf /disk/$name /disk/$name.partial-*; $b sync /disk")
                    .runWithoutTimeout(session, server, image, "the data is deleted"));
  }

  /**
   * Deletes the data in the volume or directory from which the node was moved here. A volume keeps
   * a file that names the new directory. A node rejects a directory with a foreign file, so stack
   * files from before the move cannot start it empty.
   */
  public void deleteFormer(String source) {
    DataDirectory.parse(source)
        .ifPresentOrElse(
            former -> new DataDisk(session, server, image, former).delete(),
            () ->
                session
                    .progress()
                    .change(
                        "empty %s on %s".formatted(source, server),
                        () ->
                            script(
                                    Map.of("/from", source),
                                    """
                                    $b rm -rf /from/* /from/.[!.]*
                                    echo %s >/from/moved-to-a-data-disk
                                    $b sync -f /from
                                    """
                                        .formatted(HostScript.quote(directory.path())))
                                .runWithoutTimeout(session, server, image, "the data is deleted")));
  }

  /** Runs in the server's own root, where links lead to the right place. */
  private List<String> onMountedDisk(String commands) {
    String text =
        """
        export PATH=/usr/bin:/bin
        mountpoint -q "$1" || { echo unmounted; exit 0; }
        cd "$1"
        name=$2
        """
            + commands;
    List<String> output =
        script(
                Map.of("/host", "/"),
                "$b chroot /host /bin/sh -ec %s sh %s $name"
                    .formatted(HostScript.quote(text), HostScript.quote(directory.disk())))
            .run(session, server, image);
    if (output.contains("unmounted")) {
      throw ErrorCode.CHECK_FAILED.exception(
          "%s has no disk mounted at %s; mount it there, and list it in /etc/fstab"
              .formatted(server, directory.disk()));
    }
    return output;
  }

  private HostScript script(Map<String, String> mounts, String commands) {
    return new HostScript(
        "set -e; b=/bin/busybox name=" + directory.name() + "\n" + commands, mounts, List.of());
  }

  @Override
  public String toString() {
    return directory.path() + " on " + server;
  }
}
