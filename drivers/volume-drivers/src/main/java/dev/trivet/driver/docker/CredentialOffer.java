package dev.trivet.driver.docker;

import com.google.gson.JsonObject;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.rpc.Login;
import dev.trivet.client.internal.tls.ClientCertificates;
import dev.trivet.client.internal.tls.EncodedCertificates;
import dev.trivet.client.internal.tls.ReloadingContext;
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
  static String encode(TrivetClient client, boolean isVerified) {
    FrameClient connections = connectionsOf(client);
    Login login = connections.logins().current();
    JsonObject offer = new JsonObject();
    offer.addProperty("Verified", isVerified);
    offer.addProperty("User", login.user());
    offer.addProperty("Password", login.password());
    if (isVerified && connections.tls() instanceof ReloadingContext tls) {
      ClientCertificates certificates = tls.certificates();
      offer.addProperty("Authorities", encode(certificates.authorities()));
      offer.addProperty("Chain", encode(certificates.chain()));
      PrivateKey key = certificates.key();
      if (key != null) {
        offer.addProperty("KeyAlgorithm", key.getAlgorithm());
        offer.addProperty("Key", Base64.getEncoder().encodeToString(key.getEncoded()));
      }
    }
    return offer.toString();
  }

  private static String encode(List<X509Certificate> certificates) {
    return Base64.getEncoder().encodeToString(EncodedCertificates.encode(certificates));
  }

  /** Adds the call to those that a handler serves. */
  static DriverConnection.Handler accepting(TrivetClient client, DriverConnection.Handler others) {
    return (path, request) ->
        path.equals(CALL) ? accept(connectionsOf(client), request) : others.answer(path, request);
  }

  private static Struct accept(FrameClient connections, Struct offer) {
    connections
        .logins()
        .offer(
            new Login(
                field(offer, "User").getStringValue(), field(offer, "Password").getStringValue()),
            field(offer, "Verified").getBoolValue());
    if (offer.containsFields("Authorities") && connections.tls() instanceof ReloadingContext tls) {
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

  private static List<X509Certificate> certificates(Struct offer, String name)
      throws GeneralSecurityException {
    return EncodedCertificates.decode(bytes(offer, name));
  }

  private static @Nullable PrivateKey key(Struct offer) throws GeneralSecurityException {
    return offer.containsFields("Key")
        ? KeyFactory.getInstance(field(offer, "KeyAlgorithm").getStringValue())
            .generatePrivate(new PKCS8EncodedKeySpec(bytes(offer, "Key")))
        : null;
  }

  private static byte[] bytes(Struct offer, String name) {
    return Base64.getDecoder().decode(field(offer, name).getStringValue());
  }

  private static Value field(Struct offer, String name) {
    return offer.getFieldsOrDefault(name, Value.getDefaultInstance());
  }

  private static FrameClient connectionsOf(TrivetClient client) {
    return Objects.requireNonNull(FrameClient.of(client.channel()));
  }
}
