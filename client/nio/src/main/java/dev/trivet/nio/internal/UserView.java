package dev.trivet.nio.internal;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.protobuf.ByteString;
import dev.trivet.nio.internal.vfs.NameCodec;
import dev.trivet.xattr.Xattrs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The extended attributes whose names begin with {@code user.}, without that prefix. */
record UserView(VolumePath path, boolean follows) implements UserDefinedFileAttributeView {
  private static final ByteString PREFIX = ByteString.copyFromUtf8("user.");

  @Override
  public String name() {
    return "user";
  }

  @Override
  public List<String> list() throws IOException {
    return all().names().stream()
        .filter(name -> name.startsWith(PREFIX))
        .map(name -> NameCodec.decode(name.substring(PREFIX.size())))
        .toList();
  }

  @Override
  public int size(String name) throws IOException {
    return get(name).size();
  }

  @Override
  public int read(String name, ByteBuffer target) throws IOException {
    checkArgument(!target.isReadOnly(), "the buffer is read-only");
    ByteString value = get(name);
    if (value.size() > target.remaining()) {
      throw failure("the attribute '" + name + "' needs a buffer of " + value.size() + " bytes");
    }
    value.copyTo(target);
    return value.size();
  }

  @Override
  public int write(String name, ByteBuffer source) throws IOException {
    ByteString value = ByteString.copyFrom(source.duplicate());
    set(name, value);
    source.position(source.limit());
    return value.size();
  }

  @Override
  public void delete(String name) throws IOException {
    set(name, null);
  }

  ByteString get(String name) throws IOException {
    ByteString value = all().get(PREFIX.concat(NameCodec.encode(name)));
    if (value == null) {
      throw failure("no attribute '" + name + "'");
    }
    return value;
  }

  void set(String name, @Nullable ByteString value) throws IOException {
    if (name.isEmpty()) {
      throw failure("an attribute's name cannot be empty");
    }
    path.getFileSystem()
        .inodes
        .setXattr(path.toString(), follows, PREFIX.concat(NameCodec.encode(name)), value);
  }

  private Xattrs all() throws IOException {
    return path.getFileSystem().inodes.xattrs(path.toString(), follows);
  }

  private IOException failure(String reason) {
    return new FileSystemException(path.toString(), null, reason);
  }
}
