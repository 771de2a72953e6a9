package dev.trivet.files.sharing;

import com.google.protobuf.ByteString;

/**
 * A name that another mount has changed, while the front end may still have it cached.
 *
 * @param inode what the front end may take it for; 0 if for missing
 * @param endNanos when it has expired there
 */
public record OutdatedName(long parent, ByteString name, long inode, long endNanos) {}
