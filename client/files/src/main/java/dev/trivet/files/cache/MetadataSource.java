package dev.trivet.files.cache;

import com.google.protobuf.ByteString;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.xattr.Xattrs;
import org.jspecify.annotations.Nullable;

/** Reads committed metadata from the cluster. Methods block, and see every committed change. */
public interface MetadataSource {
  /** Null if the inode does not exist. */
  @Nullable Attributes attributes(long inode);

  /** None if the inode does not exist. */
  Xattrs xattrs(long inode);

  /** Null if the name or the directory does not exist. */
  @Nullable Attributes lookup(long directory, ByteString name);

  /** The next names after the given one, in byte order; none if the directory does not exist. */
  ReadDirectoryResponse list(long directory, ByteString after, int limit);
}
