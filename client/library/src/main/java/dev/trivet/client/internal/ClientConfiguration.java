package dev.trivet.client.internal;

import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.rpc.Login;
import dev.trivet.client.internal.tls.CertificateFiles;
import dev.trivet.client.internal.tls.ClientCertificates;
import dev.trivet.client.internal.tls.ReloadingContext;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What another process needs to connect as a client does. It has the credentials themselves,
 * because their files may be gone.
 *
 * @param passwordFile null if the password is fixed
 * @param certificateFiles those that are read again for new connections
 */
public record ClientConfiguration(
    List<String> endpoints,
    Duration deadline,
    Login login,
    @Nullable Path passwordFile,
    ClientCertificates certificates,
    CertificateFiles certificateFiles) {
  public ClientConfiguration {
    endpoints = List.copyOf(endpoints);
  }

  /** The same with the credentials that a running client has read since. */
  public ClientConfiguration withCredentialsOf(FrameClient client) {
    return new ClientConfiguration(
        endpoints,
        deadline,
        client.logins().accepted(),
        passwordFile,
        client.tls() instanceof ReloadingContext tls ? tls.certificates() : certificates,
        certificateFiles);
  }
}
