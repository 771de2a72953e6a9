/**
 * The Docker volume driver: version 1 of the volume plugin API, HTTP/1.1 on a Unix socket.
 *
 * <p>Start reading at {@code VolumePlugin}, which owns the other parts. {@code PluginSocket} serves
 * HTTP, {@code VolumeDriver} implements the calls, and {@code LiveMounts} tracks this server's
 * mounts and their users, of which {@code SoleMounts} admits one writer. {@code MountHandover}
 * leaves the mounts to the next driver, in which {@code KernelMounts} resumes them; the keeper
 * holds their descriptors in between. {@code DriverCore} holds the parts that the CSI driver uses
 * too.
 *
 * <p>Docker blocks while it waits for a response. So Mount and Create respond within about 30 s
 * whatever the cluster does, and all other calls within two. Unfinished work continues, and a retry
 * finds it done. Calls run on virtual threads.
 */
@NullMarked
package dev.trivet.driver.docker;

import org.jspecify.annotations.NullMarked;
