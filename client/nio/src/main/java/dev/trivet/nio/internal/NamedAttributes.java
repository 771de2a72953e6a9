package dev.trivet.nio.internal;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.base.Splitter;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.SetAttributes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileOwnerAttributeView;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reads or sets attributes that are named by a text, such as {@code posix:owner,size}. */
final class NamedAttributes {
  static final Set<String> VIEWS = Set.of("basic", "owner", "posix", "unix", "user");
  static final Map<Class<?>, String> VIEW_NAMES =
      Map.of(
          BasicFileAttributeView.class, "basic",
          FileOwnerAttributeView.class, "owner",
          PosixFileAttributeView.class, "posix",
          UserDefinedFileAttributeView.class, "user");

  private final String view;
  private final String names;
  private final PosixView posix;
  private final UserView user;

  NamedAttributes(VolumePath path, boolean follows, String text) {
    int colon = text.indexOf(':');
    view = colon < 0 ? "basic" : text.substring(0, colon);
    names = text.substring(colon + 1);
    if (!VIEWS.contains(view)) {
      throw new UnsupportedOperationException("the view '" + view + "' is not available");
    }
    posix = new PosixView(view, path, follows);
    user = new UserView(path, follows);
  }

  Map<String, Object> read() throws IOException {
    List<String> wanted = Splitter.on(',').splitToList(names);
    if (view.equals("user")) {
      Map<String, Object> values = new HashMap<>();
      for (String name : wanted.contains("*") ? user.list() : wanted) {
        values.put(name, user.get(name).toByteArray());
      }
      return values;
    }
    Map<String, Object> values = describe(posix.readAttributes());
    for (String name : wanted) {
      checkArgument(
          name.equals("*") || values.containsKey(name), "unknown attribute '%s:%s'", view, name);
    }
    if (!wanted.contains("*")) {
      values.keySet().retainAll(wanted);
    }
    return values;
  }

  private Map<String, Object> describe(VolumeAttributes file) {
    Map<String, Object> values = new HashMap<>();
    if (!view.equals("basic")) {
      values.put("owner", file.owner());
    }
    if (!view.equals("owner")) {
      values.put("size", file.size());
      values.put("creationTime", file.creationTime());
      values.put("lastAccessTime", file.lastAccessTime());
      values.put("lastModifiedTime", file.lastModifiedTime());
      values.put("fileKey", file.fileKey());
      values.put("isDirectory", file.isDirectory());
      values.put("isRegularFile", file.isRegularFile());
      values.put("isSymbolicLink", file.isSymbolicLink());
      values.put("isOther", file.isOther());
    }
    if (view.equals("posix") || view.equals("unix")) {
      values.put("group", file.group());
      values.put("permissions", file.permissions());
    }
    if (view.equals("unix")) {
      Attributes stored = file.stored();
      values.put("mode", stored.getMode());
      values.put("ino", stored.getInode());
      values.put("dev", (long) System.identityHashCode(file.volume()));
      values.put("rdev", Integer.toUnsignedLong(stored.getDevice()));
      values.put("nlink", stored.getLinks());
      values.put("uid", stored.getUid());
      values.put("gid", stored.getGid());
      values.put("ctime", VolumeAttributes.time(stored.getChangeTimeNanos()));
    }
    return values;
  }

  void set(Object value) throws IOException {
    if (view.equals("user")) {
      user.write(
          names, value instanceof byte[] bytes ? ByteBuffer.wrap(bytes) : (ByteBuffer) value);
      return;
    }
    VolumeAttributes any =
        new VolumeAttributes(posix.path().getFileSystem().volume, Attributes.getDefaultInstance());
    checkArgument(describe(any).containsKey(names), "unknown attribute '%s:%s'", view, names);
    SetAttributes.Builder change = SetAttributes.newBuilder();
    switch (names) {
      case "lastModifiedTime" -> posix.setTimes((FileTime) value, null, null);
      case "lastAccessTime" -> posix.setTimes(null, (FileTime) value, null);
      case "creationTime" -> posix.setTimes(null, null, (FileTime) value);
      case "owner" -> posix.setOwner((UserPrincipal) value);
      case "group" -> posix.setGroup((GroupPrincipal) value);
      case "permissions" -> posix.set(change.setMode(PosixView.mode((Set<?>) value)));
      case "mode" -> posix.set(change.setMode((Integer) value & Modes.PERMISSION_BITS));
      // As in chown(2), -1 changes nothing.
      case "uid" -> posix.set(value.equals(-1) ? change : change.setUid((Integer) value));
      case "gid" -> posix.set(value.equals(-1) ? change : change.setGid((Integer) value));
      default -> throw new IllegalArgumentException("'" + names + "' cannot be set");
    }
  }
}
