package dev.trivet.tree;

import dev.trivet.posix.Modes;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a copy takes from its source. It decides the metadata of each entry, for all targets. */
public enum Keeps {
  /** Only the data, for a source that is a stream. A new file's mode is subject to the umask. */
  DATA,
  /** The data and the time, in files and directories that only their owner may read. */
  PRIVATE,
  /** As cp: the time, and the permissions without a file's set-ID bits. */
  PERMISSIONS,
  /** Also the owners and ACLs. An entry fails if it cannot get its owner. */
  OWNERS,
  /** The same, but with a warning in place of the failure. */
  OWNERS_IF_ALLOWED,
  /** As a restore: all that can be set, with a warning for the rest. */
  EVERYTHING;

  boolean keepsOwners() {
    return this == OWNERS || warnsOfOwners();
  }

  boolean warnsOfOwners() {
    return this == OWNERS_IF_ALLOWED || this == EVERYTHING;
  }

  /**
   * The metadata of a copy. The owner, group, permissions and ACL of a file are all those of its
   * source or all those of the file that it replaces, since a mixture could admit users whom
   * neither did.
   *
   * @param old what has the copy's name; null if nothing has
   */
  Metadata decide(Metadata source, @Nullable Metadata old) {
    if (this == EVERYTHING) {
      return source;
    }
    Metadata unowned =
        source
            .withoutAcls()
            .withXattrs(List.of())
            .withOwner(Metadata.INHERITED, Metadata.INHERITED);
    if (this == PRIVATE) {
      return unowned.withPermissions(0600);
    }
    Metadata copy = keepsOwners() ? source.withXattrs(source.acls()) : unowned;
    boolean isDirectory = Modes.isDirectory(source.attributes());
    int type = Modes.type(source.attributes());
    if (old == null || Modes.type(old.attributes()) != type || type == Modes.SYMBOLIC_LINK) {
      return isDirectory ? copy : copy.withPermissions(copy.permissions() & 0777);
    }
    Metadata asBefore = copy.withOwner(old.attributes().getUid(), old.attributes().getGid());
    if (isDirectory) {
      return keepsOwners()
          ? copy.withXattrs(
              Stream.concat(old.otherXattrs().stream(), copy.xattrs().stream()).toList())
          : asBefore.withXattrs(old.xattrs()).withPermissions(copy.permissions());
    }
    return keepsOwners() && !asBefore.equals(copy)
        ? copy.withPermissions(copy.permissions() & 0777)
        : asBefore.withXattrs(old.acls()).withPermissions(old.permissions() & 0777);
  }
}
