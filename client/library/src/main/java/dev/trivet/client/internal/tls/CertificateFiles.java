package dev.trivet.client.internal.tls;

import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Where a client's certificates were read. A path is null if it was not given. */
public record CertificateFiles(
    @Nullable Path authorities, @Nullable Path certificate, @Nullable Path key) {
  public static final CertificateFiles NONE = new CertificateFiles(null, null, null);

  /** Reads the files again. A pipe, which can be read only once, keeps its previous content. */
  ClientCertificates read(ClientCertificates previous) {
    ClientCertificates found = previous;
    if (authorities != null && Files.isRegularFile(authorities)) {
      found = found.withAuthorities(authorities);
    }
    if (certificate != null
        && key != null
        && Files.isRegularFile(certificate)
        && Files.isRegularFile(key)) {
      found = found.withIdentity(certificate, key);
    }
    return found;
  }
}
