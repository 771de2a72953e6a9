package dev.trivet.files.cache;

import com.google.protobuf.ByteString;

/**
 * A name in a directory.
 *
 * @param mode of the inode; only the type bits are current. 0 if the type is unknown
 */
public record DirectoryName(ByteString name, long inode, int mode) {}
