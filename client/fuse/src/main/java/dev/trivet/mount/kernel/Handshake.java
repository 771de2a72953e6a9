package dev.trivet.mount.kernel;

import dev.trivet.common.Libc;
import dev.trivet.errors.Errno;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** The start of a FUSE connection: mount(2), then the response to INIT. */
final class Handshake {
  private static final int PAGE_BYTES = 4096;
  private static final long MS_RDONLY = 1;
  private static final long MS_NOSUID = 2;
  private static final long MS_NODEV = 4;

  /**
   * The largest value. With this many background requests, the kernel skips files in a write-back
   * that need not wait. In recent kernels, the syncfs(2) of {@link DirtyPages} is only that.
   */
  private static final short CONGESTION_THRESHOLD = (short) 0xffff;

  private Handshake() {}

  static void mount(Descriptor device, Path directory, String source, MountOptions flags)
      throws IOException {
    String options =
        "fd="
            + device.number()
            + ",rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions,max_read="
            + FuseConnection.MAX_TRANSFER_BYTES;
    try (Arena arena = Arena.ofConfined()) {
      int result =
          DeviceCalls.mount(
              arena.allocate(Libc.CALL_STATE),
              arena.allocateFrom(source),
              arena.allocateFrom(directory.toString()),
              arena.allocateFrom(Mounts.TYPE),
              MS_NODEV
                  | (flags.allowsSuid() ? 0 : MS_NOSUID)
                  | (flags.isReadOnly() ? MS_RDONLY : 0),
              arena.allocateFrom(options));
      var _ = Libc.require(result, "mount at " + directory);
    }
  }

  /** INIT is the first request, and no other is sent before its response. */
  static void negotiate(Descriptor device, RequestHandler handler) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      Request request = new Request(arena, FuseConnection.MAX_TRANSFER_BYTES);
      var _ = Libc.require((int) Math.min(0, request.receive(device.number())), "read INIT");
      if (request.opcode() != Opcode.INIT) {
        throw new IOException("the kernel began with opcode " + request.opcode() + ", not INIT");
      }
      ByteBuffer body = request.body();
      int major = body.getInt(0);
      int minor = body.getInt(4);
      if (major != InitFlags.MAJOR || minor < InitFlags.OLDEST_MINOR) {
        request.sendError(Errno.EOPNOTSUPP);
        throw new IOException(
            "volumes need Linux 5.10 or later; this kernel speaks only FUSE "
                + major
                + "."
                + minor);
      }
      int offered = body.getInt(12);
      int secondWord = (offered & InitFlags.FUSE_INIT_EXT) == 0 ? 0 : body.getInt(16);
      handler.negotiated((offered & InitFlags.FUSE_SETXATTR_EXT) != 0);
      request
          .reply()
          .putInt(InitFlags.MAJOR)
          .putInt(Math.min(minor, InitFlags.NEWEST_MINOR))
          .putInt(body.getInt(8))
          .putInt(offered & (InitFlags.WANTED | (handler.keepsLocks() ? InitFlags.LOCKS : 0)))
          .putShort((short) RequestReaders.MAX_REQUESTS)
          .putShort(CONGESTION_THRESHOLD)
          .putInt(FuseConnection.MAX_TRANSFER_BYTES)
          .putInt(1) // Times have nanoseconds.
          .putShort((short) (FuseConnection.MAX_TRANSFER_BYTES / PAGE_BYTES))
          .putShort((short) 0) // The alignment of DAX mappings.
          .putInt(secondWord & InitFlags.WANTED_IN_SECOND_WORD)
          .put(new byte[28]);
      request.send();
    }
  }
}
