/**
 * The FUSE protocol, spoken directly on /dev/fuse. This is the mount's only package with native
 * calls, and it knows nothing of volumes.
 *
 * <p>Start reading at {@code FuseConnection}. It mounts, negotiates, and reads requests on platform
 * threads (a blocking read would pin a carrier thread), each of which passes its request to a
 * {@code RequestHandler}. Threads and request memory come from budgets of the process; beyond them,
 * requests wait in the kernel. Layouts and constants follow include/uapi/linux/fuse.h.
 */
@NullMarked
package dev.trivet.mount.kernel;

import org.jspecify.annotations.NullMarked;
