package dev.trivet.driver.docker;

import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.rpc.Login;
import dev.trivet.client.internal.tls.ClientCertificates;
import dev.trivet.client.internal.tls.EncodedCertificates;
import dev.trivet.client.internal.tls.ReloadingContext;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.TrivetException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Passes a new driver's credentials to the running one, over a socket that only root can use.
 *
 * <p>The running driver must commit its changes before it hands its mounts over. It cannot if its
 * own credentials are outdated, and the secrets and variables of a container never change.
 */
final class CredentialOffer {
  static final String CALL = "/Trivet.OfferCredentials";

  private CredentialOffer() {}

  /**
   * The body of the call.
   *
   * @param isVerified whether the cluster has accepted this client. Certificates are offered only
   *     then, because they replace those of the running driver, whereas a password is tried besides
   *     its own
   */
  static Json encode(TrivetClient client, boolean isVerified) {
    FrameClient connections = connectionsOf(client);
    Login login = connections.logins().current();
    Json offer = Json.object();
    offer.put("Verified", isVerified);
    offer.put("User", login.user());
    offer.put("Password", login.password());
    if (isVerified && connections.tls() instanceof ReloadingContext tls) {
      ClientCertificates certificates = tls.certificates();
      offer.put("Authorities", encode(certificates.authorities()));
      offer.put("Chain", encode(certificates.chain()));
      PrivateKey key = certificates.key();
      if (key != null) {
        offer.put("KeyAlgorithm", key.getAlgorithm());
        offer.put("Key", Base64.getEncoder().encodeToString(key.getEncoded()));
      }
    }
    return offer;
  }

  private static String encode(List<X509Certificate> certificates) {
    return Base64.getEncoder().encodeToString(EncodedCertificates.encode(certificates));
  }

  /** Adds the call to those that a handler serves. */
  static DriverConnection.Handler accepting(TrivetClient client, DriverConnection.Handler others) {
    return (path, request) ->
        path.equals(CALL) ? accept(connectionsOf(client), request) : others.handle(path, request);
  }

  private static Json accept(FrameClient connections, Json offer) {
    connections
        .logins()
        .offer(new Login(offer.text("User"), offer.text("Password")), offer.flag("Verified"));
    if (offer.has("Authorities") && connections.tls() instanceof ReloadingContext tls) {
      try {
        tls.use(
            new ClientCertificates(
                certificates(offer, "Authorities"), certificates(offer, "Chain"), key(offer)));
      } catch (GeneralSecurityException | IllegalArgumentException | TrivetException e) {
        return VolumeDriver.error("the offered certificates are not usable: " + e.getMessage());
      }
    }
    return VolumeDriver.error("");
  }

  private static List<X509Certificate> certificates(Json offer, String name)
      throws GeneralSecurityException {
    return EncodedCertificates.decode(bytes(offer, name));
  }

  private static @Nullable PrivateKey key(Json offer) throws GeneralSecurityException {
    return offer.has("Key")
        ? KeyFactory.getInstance(offer.text("KeyAlgorithm"))
            .generatePrivate(new PKCS8EncodedKeySpec(bytes(offer, "Key")))
        : null;
  }

  private static byte[] bytes(Json offer, String name) {
    return Base64.getDecoder().decode(offer.text(name));
  }

  private static FrameClient connectionsOf(TrivetClient client) {
    return Objects.requireNonNull(FrameClient.of(client.channel()));
  }
}
