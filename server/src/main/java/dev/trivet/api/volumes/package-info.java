/**
 * The Volumes service, used by mounts, the Docker driver and the command line.
 *
 * <p>Start reading at {@code VolumesService}. {@code FileReads} serves reads, {@code FileDownload}
 * streams a file's bytes, and {@code ExtentUpload} receives new ones.
 *
 * <p>Guarantees: a read sees every mutation that was acknowledged before it, through a read barrier
 * or the log index that the mount names (ADR 5). Requests of a session that has lost its volume
 * fail with {@code SESSION_EXPIRED}.
 */
@NullMarked
package dev.trivet.api.volumes;

import org.jspecify.annotations.NullMarked;
